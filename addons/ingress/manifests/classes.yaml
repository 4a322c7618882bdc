apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: {{ .Values.class.name | quote }}
  {{- if include "isDefault" . }}
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
spec:
  controller: traefik.io/ingress-controller
{{- if .Values.gatewayAPI }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: {{ .Values.class.name | quote }}
spec:
  controllerName: traefik.io/gateway-controller
---
# Where routes of every namespace may attach.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: default
  namespace: {{ .Namespace }}
spec:
  gatewayClassName: {{ .Values.class.name | quote }}
  listeners:
    - name: web
      protocol: HTTP
      port: 80
      allowedRoutes: {namespaces: {from: All}}
    - name: websecure
      protocol: HTTPS
      port: 443
      allowedRoutes: {namespaces: {from: All}}
      tls:
        mode: Terminate
        certificateRefs:
          - {group: "", kind: Secret, name: {{ include "certificate" . }}}
{{- end }}
