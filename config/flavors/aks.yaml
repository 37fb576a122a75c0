name: aks
title: 'AKS'
priority: 110
node:
- 'label:kubernetes.azure.com/cluster': '.'
- 'label:kubernetes.azure.com/agentpool': '.'
- 'label:kubernetes.azure.com/node-image-version': '.'
host:
- 'file:/opt/azure/containers': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  root: /var/lib/containerd
  alternateRoot: /mnt/aks/containers # node pools with kubeletDiskType Temporary
  state: /run/containerd
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
# A reimage or a node image upgrade reverts the edit.
remediation: {edits: Config, units: [containerd.service]}
bootstrap:
  edits: None
  text: 'AKS runs no script of yours before kubelet starts.'
verdict: Compatible
why: 'config_path is a single directory, and layers are kept.'
registryAuth: header
podSecurity: 'Not enforced on AKS Standard. On AKS Automatic, Deployment Safeguards or Azure Policy can deny hostPath and privileged pods: exclude the namespace (az aks safeguards).'
steps:
- finding: LazySnapshotter
  text: 'Disable artifact streaming for the node pool. Streamed layers are not in the content store.'
confidence: SourceRead
sources:
- https://github.com/Azure/AgentBaker
