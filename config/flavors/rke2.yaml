name: rke2
title: 'RKE2'
priority: 170
node:
- 'kubeletVersion': '\+rke2'
- 'providerID': '^rke2://'
host:
- 'file:/var/lib/rancher/rke2/agent/etc/containerd': ''
paths:
  socket: /run/k3s/containerd/containerd.sock
  config: /var/lib/rancher/rke2/agent/etc/containerd/config.toml
  dropIns: /var/lib/rancher/rke2/agent/etc/containerd/config-v3.toml.d
  hosts: /var/lib/rancher/rke2/agent/etc/containerd/certs.d
  root: /var/lib/rancher/rke2/agent/containerd
  state: /run/k3s/containerd
  units: /etc/systemd/system
restart: 'systemctl restart rke2-server (on a server) or rke2-agent'
remediation:
  edits: None
  why: 'RKE2 generates containerd''s configuration at each start. Other settings come from your own template or drop-in.'
bootstrap:
  edits: K3s
  path: /etc/rancher/rke2/config.yaml.d/90-peili.yaml
  registries: /etc/rancher/rke2/registries.yaml
  text: 'Run it as root after writing registries.yaml, before RKE2 starts. RKE2 pulls rke2-runtime without containerd, so the node
    needs that image as a tarball.'
verdict: Compatible
why: 'config_path is always a single directory, and layers are kept.'
registryAuth: header
podSecurity: 'Not enforced by default. With the profile cis, the default level is restricted, and the namespace needs the level privileged.'
steps:
- finding: EmbeddedRegistry
  text: 'Disable embedded-registry on the servers. Then, on each node in turn: {restart}.'
- finding: HostsDirectoryOwned
  text: 'No action is required: RKE2 rewrites the hosts.toml file at each start, and the agent then adds itself again. To avoid this, remove the registry from registries.yaml.'
- findings: [ConfigPathUnset, LegacyMirrors, LegacyTls]
  text: 'Update a release from before February 2024 (1.26.14, 1.27.11, 1.28.7, 1.29.2). If you have a template or drop-in in the directory of {config}, move its registry.mirrors and registry.configs to /etc/rancher/rke2/registries.yaml. A template that does not include the base template also needs these lines. Then run {restart}.'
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
- https://github.com/rancher/rke2
