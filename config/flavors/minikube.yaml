name: minikube
title: 'Minikube with containerd'
priority: 180
node:
- 'label:minikube.k8s.io/name': '.'
host:
- 'file:/etc/VERSION': ''
  'file:/var/lib/minikube': ''
# The driver none runs on the user's own system, which has no /etc/VERSION.
- 'file:/var/lib/minikube/binaries': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  root: /var/lib/containerd
  state: /run/containerd
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
remediation: {edits: Config, units: [containerd.service]}
bootstrap:
  edits: None
  text: 'Its nodes have no user data. Load the agent''s image with minikube image load.'
verdict: Compatible
why: 'Needs minikube start --container-runtime=containerd: up to 1.38 the default is Docker, which cannot mirror. The agent keeps the layers that containerd would discard.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- finding: LayersDiscarded
  text: 'Run this command. minikube start edits other lines of {config}, and keeps this one.{remediate}'
  snippet: |
    minikube ssh -- "sudo sed -i 's/discard_unpacked_layers = true/discard_unpacked_layers = false/' /etc/containerd/config.toml && sudo systemctl restart containerd"
# The ISO and the kicbase image have discard_unpacked_layers = true since May 2022. Their directory certs.d/docker.io hides _default.
confidence: SourceRead
sources:
- https://github.com/kubernetes/minikube
