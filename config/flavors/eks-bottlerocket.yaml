name: eks-bottlerocket
title: 'EKS Bottlerocket'
priority: 124
node:
- 'osImage': '^Bottlerocket OS'
- 'containerRuntimeVersion': '\+bottlerocket'
host:
- 'file:/etc/os-release': '^ID="?bottlerocket"?$'
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  root: /var/lib/containerd
  state: /run/containerd
  dropIns: /etc/containerd/config.d
remediation:
  edits: None
  why: 'Bottlerocket generates containerd''s configuration from its settings at each boot.'
bootstrap:
  edits: None
  text: 'Mirrors in Bottlerocket''s settings can resolve tags, and the agent could not remove the address. Put the agent''s image
    into a snapshot of the data volume.'
verdict: NeedsConfiguration
why: 'Bottlerocket replaces certs.d as a whole. Mirrors can be set only in its settings.'
registryAuth: none
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- findings: [HostsDirectoryOwned, ConfigPathUnset]
  text: 'Add this mirror to the user data, or set it with apiclient in a bootstrap container. Requires Bottlerocket 1.56 or later.'
  snippet: |
    [[settings.container-registry.mirrors]]
    registry = "*"
    endpoint = ["http://127.0.0.1:29950"]
- finding: LegacyMirrors
  text: 'Update to Bottlerocket 1.56 or later. Earlier releases write registry.mirrors.'
confidence: SourceRead
sources:
- https://github.com/bottlerocket-os/bottlerocket/issues/4891
- https://github.com/bottlerocket-os/bottlerocket/issues/898
