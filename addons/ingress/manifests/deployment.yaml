apiVersion: apps/v1
kind: Deployment
metadata:
  name: traefik
spec:
  replicas: {{ .Values.replicas }}
  {{- with .Values.minReadySeconds }}
  minReadySeconds: {{ . }}
  {{- end }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {{- include "labels" (list . "traefik") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "labels" (list . "traefik") | nindent 8 }}
      annotations:
        # Traefik reads the default certificate once.
        clusterup.dev/certificate: {{ public "ingress/default" | sha256sum }}
    spec:
      serviceAccountName: traefik
      # The whole way out: preStop, 5 s more of taking requests, 30 s for those under
      # way.
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 50 }}
      securityContext: {{- include "podSecurityContext" 65532 | nindent 8 }}
        # So that listeners have the ports 80 and 443 without any capability.
        sysctls:
          - {name: net.ipv4.ip_unprivileged_port_start, value: "0"}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "labels" (list . "traefik") | nindent 14 }}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: traefik
          image: {{ image "traefik" }}
          command: [/usr/local/bin/traefik]
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --log.level={{ .Values.logLevel }}
            - --log.format=json
            {{- if .Values.accessLog }}
            - --accesslog=true
            - --accesslog.format=json
            {{- end }}
            - --ping=true
            - --ping.entrypoint=ping
            - --metrics.prometheus=true
            - --metrics.prometheus.entrypoint=metrics
            - --entrypoints.ping.address=:8080
            - --entrypoints.metrics.address=:9100
            - --entrypoints.websecure.http.tls=true
            {{- range $name, $port := dict "web" 80 "websecure" 443 }}
            - --entrypoints.{{ $name }}.address=:{{ $port }}
            {{- /* or routes would be served at the ports of ping and metrics as well */}}
            - --entrypoints.{{ $name }}.asdefault=true
            {{- /* A connection that is older is ended with the next answer. That is less
            than a pod that was deleted still serves, so none is interrupted. */}}
            - --entrypoints.{{ $name }}.transport.keepalivemaxtime=10s
            - --entrypoints.{{ $name }}.transport.lifecycle.requestacceptgracetimeout=5s
            - --entrypoints.{{ $name }}.transport.lifecycle.gracetimeout=30s
            {{- end }}
            - --providers.file.filename=/etc/traefik/dynamic/tls.yaml
            - --providers.file.watch=false
            - --providers.kubernetesingress=true
            {{- if or (not (include "isDefault" .)) .Neighbours.ShareController }}
            {{- /* Without it, Traefik serves Ingresses without a class, and the classes of every Traefik. */}}
            - --providers.kubernetesingress.ingressclass={{ .Values.class.name }}
            {{- end }}
            - --providers.kubernetesingress.strictprefixmatching=true
            - --providers.kubernetesingress.allowemptyservices=true
            - --providers.kubernetesingress.ingressendpoint.publishedservice={{ .Namespace }}/traefik
            {{- if .Values.gatewayAPI }}
            - --providers.kubernetesgateway=true
            {{- /* It selects GatewayClasses: all Traefiks have the same controller name. */}}
            - --providers.kubernetesgateway.labelselector=clusterup.dev/environment={{ .Environment.Name }}
            - --providers.kubernetesgateway.statusaddress.service.namespace={{ .Namespace }}
            - --providers.kubernetesgateway.statusaddress.service.name=traefik
            {{- end }}
          ports:
            - {name: web, containerPort: 80}
            - {name: websecure, containerPort: 443}
            - {name: metrics, containerPort: 9100}
            - {name: ping, containerPort: 8080}
          # While it sleeps it serves as ever, and everybody hears that the pod
          # goes. The kubelet does it: there is no shell in the image.
          lifecycle:
            preStop: {sleep: {seconds: {{ .Values.drainSeconds }}}}
          readinessProbe:
            httpGet: {path: /ping, port: ping}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /ping, port: ping}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # Ping answers before the routes are known, and whoever asked then would
          # get a 404. So this asks by a route: the Ingress "started".
          startupProbe:
            httpGet:
              path: /ping
              port: web
              httpHeaders: [{name: Host, value: started.traefik.internal}]
            periodSeconds: 1
            failureThreshold: 60
          resources: {{ .Values.resources | toJson }}
          securityContext: {{- include "securityContext" . | nindent 12 }}
          volumeMounts:
            - {name: dynamic, mountPath: /etc/traefik/dynamic, readOnly: true}
            - {name: tls, mountPath: /etc/traefik/tls, readOnly: true}
      volumes:
        - name: dynamic
          configMap: {name: traefik}
        - name: tls
          secret: {secretName: default-certificate, defaultMode: 0440}
