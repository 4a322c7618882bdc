# SPDX-License-Identifier: Apache-2.0
apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: ingress
version: 3.6.12
description: Traefik for Ingress and the Gateway API
namespace: ingress

images:
  traefik: docker.io/library/traefik:v3.6.12

tokens:
  # The default certificate.
  - name: default
    kind: cert
    ca: clusterup/ca
    commonName: '{{ .Values.domain | default (printf "%s.internal" .Environment.Name) }}'
    server: true
    dns:
      - '{{ .Values.domain | default (printf "%s.internal" .Environment.Name) }}'
      - '*.{{ .Values.domain | default (printf "%s.internal" .Environment.Name) }}'
      # For browsers on the machine of a local environment.
      - '*.{{ .Environment.Name }}.localhost'
      - traefik.ingress.svc
      - traefik.ingress.svc.cluster.local

class: {kind: IngressClass, nameValue: class.name, defaultValue: class.default}

values:
  replicas: 2
  class:
    name: traefik # of the IngressClass and the GatewayClass
    default: auto # unless the cluster has another ingress controller; or true, false
  # The default certificate is for this name and those directly below it. Empty:
  # <environment>.internal.
  domain: ""
  # Issuer of the certificate for the domain: environment, or vault, which needs the add-on
  # ingress-certificate to renew it.
  certificate: environment
  service:
    type: LoadBalancer # or NodePort
    nodePorts: {http: 30080, https: 30443} # of type NodePort
    annotations: {} # for the cloud's load balancer
    loadBalancerClass: "" # the cluster's default
    sourceRanges: [] # all
  # How long a load balancer may still send requests to a pod that was deleted, and how
  # long it takes to send any to a new one.
  drainSeconds: 10
  minReadySeconds: 0
  gatewayAPI: true # its definitions, a GatewayClass and a Gateway
  logLevel: INFO
  accessLog: false
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}

# The Secret keeps its certificate until ingress-certificate replaces it.
ignore:
  - {object: Secret/vault-certificate, fields: [stringData]}

hooks:
  - use: ingress.routes
    with:
      class: '{{ .Values.class.name | quote }}'
      domain: '{{ .Values.domain | default (printf "%s.internal" .Environment.Name) }}'
