name: k3s
title: 'k3s'
priority: 160
node:
- 'kubeletVersion': '\+k3s'
- 'providerID': '^k3s://'
host:
- 'file:/var/lib/rancher/k3s/agent/etc/containerd': ''
paths:
  socket: /run/k3s/containerd/containerd.sock
  config: /var/lib/rancher/k3s/agent/etc/containerd/config.toml
  dropIns: /var/lib/rancher/k3s/agent/etc/containerd/config-v3.toml.d
  hosts: /var/lib/rancher/k3s/agent/etc/containerd/certs.d
  root: /var/lib/rancher/k3s/agent/containerd
  state: /run/k3s/containerd
  units: /etc/systemd/system
restart: 'systemctl restart k3s (on a server) or k3s-agent'
remediation:
  edits: None
  why: 'k3s generates containerd''s configuration at each start. Other settings come from your own template or drop-in.'
bootstrap:
  edits: K3s
  path: /etc/rancher/k3s/config.yaml.d/90-peili.yaml
  registries: /etc/rancher/k3s/registries.yaml
  text: 'Run it as root after writing registries.yaml, before k3s starts.'
verdict: Compatible
why: 'config_path is always a single directory, and layers are kept.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- finding: EmbeddedRegistry
  text: 'Disable embedded-registry on the servers. Then, on each node in turn: {restart}.'
- finding: HostsDirectoryOwned
  text: 'No action is required: k3s rewrites the hosts.toml file at each start, and the agent then adds itself again. To avoid this, remove the registry from registries.yaml.'
- findings: [ConfigPathUnset, LegacyMirrors, LegacyTls]
  text: 'Update a release from before February 2024 (1.26.14, 1.27.11, 1.28.7, 1.29.2). If you have a template or drop-in in the directory of {config}, move its registry.mirrors and registry.configs to /etc/rancher/k3s/registries.yaml. A template that does not include the base template also needs these lines. Then run {restart}.'
  snippets:
  - config: 2
    text: |
      [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "{hosts}"
  - config: 3
    text: |
      [plugins."io.containerd.cri.v1.images".registry]
        config_path = "{hosts}"
- findings: [ConfigPathList, LayersDiscarded]
  text: 'Remove the setting from your template or drop-in in the directory of {config}. Then run {restart}.'
confidence: SourceRead
sources:
- https://github.com/k3s-io/k3s
