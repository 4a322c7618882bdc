apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ .Values.name }}
  {{- $default := toString .Values.default }}
  {{- if or (eq $default "true") (and (eq $default "auto") (not .Neighbours.HaveDefault)) }}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
provisioner: {{ .Values.provisioner }}
parameters: {{- toYaml .Values.parameters | nindent 2 }}
allowVolumeExpansion: true
# In the zone of the pod, not in any.
volumeBindingMode: WaitForFirstConsumer
