apiVersion: v1
kind: Service
metadata:
  name: traefik
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if eq .Values.service.type "LoadBalancer" }}
  {{- with .Values.service.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with .Values.service.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{- include "labels" (list . "traefik") | nindent 4 }}
  ports:
    {{- $nodePorts := eq .Values.service.type "NodePort" }}
    - name: web
      port: 80
      targetPort: web
      {{- if $nodePorts }}
      nodePort: {{ .Values.service.nodePorts.http }}
      {{- end }}
    - name: websecure
      port: 443
      targetPort: websecure
      {{- if $nodePorts }}
      nodePort: {{ .Values.service.nodePorts.https }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: traefik-metrics
  annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9100"}
spec:
  selector: {{- include "labels" (list . "traefik") | nindent 4 }}
  ports:
    - {name: metrics, port: 9100, targetPort: metrics}
---
# The backend of the startup probe's route. It has pods that are not ready; Traefik
# would skip these, so the route uses the Service's address.
apiVersion: v1
kind: Service
metadata:
  name: traefik-started
  annotations: {traefik.ingress.kubernetes.io/service.nativelb: "true"}
spec:
  publishNotReadyAddresses: true
  selector: {{- include "labels" (list . "traefik") | nindent 4 }}
  ports:
    - {name: ping, port: 8080, targetPort: ping}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: started
  annotations: {traefik.ingress.kubernetes.io/router.entrypoints: web}
spec:
  ingressClassName: {{ .Values.class.name | quote }}
  {{- if and (eq .Values.certificate "vault") (not .Values.gatewayAPI) }}
  # Without a Gateway this is what has Traefik serve it, to whoever names the domain.
  tls: [{secretName: vault-certificate}]
  {{- end }}
  rules:
    - host: started.traefik.internal
      http:
        paths:
          - path: /ping
            pathType: Exact
            backend: {service: {name: traefik-started, port: {name: ping}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: traefik
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "labels" (list . "traefik") | nindent 6 }}
