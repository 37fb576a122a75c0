name: k0s
title: 'k0s'
priority: 150
node:
- 'kubeletVersion': '\+k0s'
host:
- 'file:/etc/k0s/containerd.toml': ''
- 'file:/var/lib/k0s': ''
paths:
  socket: /run/k0s/containerd.sock
  config: /etc/k0s/containerd.toml
  dropIns: /etc/k0s/containerd.d
  hosts: /etc/k0s/containerd.d/certs.d
  root: /var/lib/k0s/containerd
  state: /run/k0s/containerd
  units: /etc/systemd/system
restart: 'k0s restarts containerd when a file in /etc/k0s/containerd.d changes'
# k0s restarts containerd for every entry of this directory, also for a new certs.d, but not for the files inside certs.d.
remediation: {edits: DropIn, path: /etc/k0s/containerd.d/cri-registry.toml}
bootstrap:
  edits: K0s
  path: /etc/k0s/containerd.d/peili-bootstrap.toml
  text: 'Run it as root after installing the program k0s, before k0s starts.'
verdict: NeedsConfiguration
why: 'config_path is not set in k0s 1.35 and earlier. From 1.36 on its default works without a restart, if the hosts directory is /etc/containerd/certs.d.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- findings: [ConfigPathUnset, ConfigPathList]
  text: 'Create /etc/k0s/containerd.d/cri-registry.toml, together with the directory that it names. k0s then restarts containerd.{remediate} From k0s 1.36 on, you can instead set spec.containerd.hostsPath to /etc/containerd/certs.d, which needs no restart.'
  snippets:
  - config: 2
    text: |
      version = 2
      [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "{hosts}"
  - config: 3
    text: |
      version = 3
      [plugins."io.containerd.cri.v1.images".registry]
        config_path = "{hosts}"
- finding: LayersDiscarded
  text: 'k0s keeps layers by default. Remove the setting from the file in /etc/k0s/containerd.d that the finding names. k0s then restarts containerd.'
confidence: SourceRead
sources:
- https://github.com/k0sproject/k0s
- https://github.com/containerd/containerd/issues/12415
- https://github.com/containerd/containerd/issues/12636
- https://github.com/containerd/containerd/issues/12808
