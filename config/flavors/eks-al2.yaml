name: eks-al2
title: 'EKS on Amazon Linux 2'
priority: 120
node:
- 'kubeletVersion': '-eks-'
  'osImage': '^Amazon Linux 2( |$)'
host:
- 'file:/etc/os-release': '^PRETTY_NAME="?Amazon Linux 2"?$'
  'file:/etc/eks': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  moreHosts: /etc/docker/certs.d
  root: /var/lib/containerd
  state: /run/containerd
  dropIns: /etc/containerd/config.d
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
remediation: {edits: Config, units: [containerd.service]}
bootstrap:
  edits: None
  text: 'bootstrap.sh generates containerd''s configuration with a sandbox image by tag. Use Amazon Linux 2023.'
verdict: Compatible
why: 'The agent keeps the layers that containerd would discard. Amazon Linux 2 has reached its end of life.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- finding: LayersDiscarded
  text: 'Change this line in /etc/containerd/config.toml, or in the file of bootstrap.sh --containerd-config-file, and restart containerd. Do not use a drop-in, because in containerd 1.7 it replaces the whole table of the plugin.{remediate}'
  snippet: |
    [plugins."io.containerd.grpc.v1.cri".containerd]
      discard_unpacked_layers = false
confidence: SourceRead
sources:
- https://github.com/awslabs/amazon-eks-ami
