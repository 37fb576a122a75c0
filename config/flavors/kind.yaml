name: kind
title: 'kind'
priority: 190
node:
- 'providerID': '^kind://'
host:
- 'file:/kind/version': ''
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
  text: 'Its nodes have no user data. Load the agent''s image with kind load.'
verdict: Compatible
why: 'The agent keeps the layers that containerd would discard. Node images with containerd 2.1 or earlier need config_path.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- findings: [ConfigPathUnset, ConfigPathList]
  text: 'Set config_path to "{hosts}" in {config}. If the file has the table below, do not repeat its header. Then, in the node''s container: {restart}.{remediate} The same lines under containerdConfigPatches prepare a new cluster.'
  snippets:
  - config: 2
    text: |
      [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "{hosts}"
  - config: 3
    text: |
      [plugins."io.containerd.cri.v1.images".registry]
        config_path = "{hosts}"
- finding: LayersDiscarded
  text: 'Add discard_unpacked_layers to the configuration of a new cluster, with the plugin names of version 2. On an existing node, edit {config} and restart containerd.{remediate}'
  snippet: |
    containerdConfigPatches:
    - |-
      [plugins."io.containerd.grpc.v1.cri".containerd]
        discard_unpacked_layers = false
confidence: SourceRead
sources:
- https://github.com/kubernetes-sigs/kind
- https://github.com/containerd/containerd/issues/12415
- https://github.com/containerd/containerd/issues/12636
- https://github.com/containerd/containerd/issues/12808
