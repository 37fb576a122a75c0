name: microk8s
title: 'MicroK8s'
priority: 130
node:
- 'label:microk8s.io/cluster': '^true$'
host:
- 'file:/var/snap/microk8s/current/args': ''
paths:
  socket: /var/snap/microk8s/common/run/containerd.sock
  config: /var/snap/microk8s/current/args/containerd.toml
  hosts: /var/snap/microk8s/current/args/certs.d
  root: /var/snap/microk8s/common/var/lib/containerd
  units: /etc/systemd/system
restart: 'snap restart microk8s.daemon-containerd'
remediation:
  edits: None
  why: 'MicroK8s generates containerd''s configuration at each start from a template that only you should edit.'
bootstrap:
  edits: Config
  path: /var/snap/microk8s/current/args/containerd-template.toml
  unit: snap.microk8s.daemon-containerd.service
  text: 'Run it as root after snap install microk8s, before microk8s join.'
verdict: Compatible
why: 'config_path is a single directory, and layers are kept.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- findings: [ConfigPathUnset, ConfigPathList, LayersDiscarded]
  text: 'Edit containerd-template.toml in the directory of {config}. Then run {restart}.'
  snippet: |
    [plugins."io.containerd.grpc.v1.cri".containerd]
      discard_unpacked_layers = false
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "${SNAP_DATA}/args/certs.d"
confidence: SourceRead
sources:
- https://github.com/canonical/microk8s
