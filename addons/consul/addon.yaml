apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: consul
version: 1.22.7
description: Consul servers with TLS, gossip encryption and ACLs
namespace: consul

values:
  replicas: 3
  zones: 1 # that the servers are spread over
  datacenter: dc1
  logLevel: info
  dns:
    enabled: true # names of consul, for every pod
    coredns: {namespace: kube-system, configMap: coredns, manage: true}
  storage:
    size: 2Gi
    className: "" # the cluster's default
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  clients: [] # more namespaces whose pods may connect to the API: those of add-ons may
  loginTTL: 0s # a token from a login lives until it is logged out
  backup:
    enabled: auto # where the job has credentials: a local store, or one of the two below
    schedule: 17 */6 * * *
    keep: 28 # a week
    credentialsSecret: ""
    serviceAccountAnnotations: {}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 512Mi}

images:
  consul: docker.io/hashicorp/consul:1.22.7
  clusterup: clusterup.dev/clusterup:0.1.0 # nodes of a local environment have it; elsewhere: make image

tokens:
  - {name: gossip, kind: gossip-key}
  - {name: ca, kind: ca, commonName: Consul}
  - name: server
    kind: cert
    ca: consul/ca
    commonName: server.{{ .Values.datacenter }}.consul
    dns:
      - server.{{ .Values.datacenter }}.consul # what agents and servers ask for by name
      - localhost
      - consul.consul.svc
      - consul.consul.svc.cluster.local
      - consul-server.consul.svc
      - consul-server.consul.svc.cluster.local
      - "*.consul-server.consul.svc"
      - "*.consul-server.consul.svc.cluster.local"
    ips: [127.0.0.1]
    server: true
    client: true # servers are clients of each other
  - {name: bootstrap, kind: acl-token}
  - {name: server-agent, kind: acl-token}
  - {name: snapshots, kind: acl-token}
  - {name: operators, kind: acl-token}
  - {name: agents, kind: acl-token}

# Any add-on that needs consul may request these; here consul does itself.
requests:
  consul:
    policies:
      - {name: server-agent, file: files/policy-server-agent.hcl}
      - {name: snapshots, file: files/policy-snapshots.hcl}
      - {name: operators, file: files/policy-operators.hcl}
      - {name: dns, file: files/policy-dns.hcl}
      - {name: agents, file: files/policy-agents.hcl}
    tokens:
      - {token: server-agent, policies: [server-agent], description: agents of the servers}
      - {token: snapshots, policies: [snapshots], description: takes snapshots}
      - {token: operators, policies: [operators], description: people who look}
      - {token: agents, policies: [agents], description: has agents reload}
    anonymous: {policies: [dns]} # a question over DNS shows no token

ready: {timeout: 5m}

hooks:
  - use: consul.quorum
    with:
      namespace: consul
      statefulSet: consul-server
      servers: "{{ .Values.replicas }}"
      datacenter: "{{ .Values.datacenter }}"
      loginTTL: "{{ .Values.loginTTL }}"
  - use: consul.dns
    with:
      enabled: "{{ and .Values.dns.enabled .Values.dns.coredns.manage }}"
      service: consul-dns
      namespace: "{{ .Values.dns.coredns.namespace }}"
      configMap: "{{ .Values.dns.coredns.configMap }}"
