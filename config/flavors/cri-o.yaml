name: cri-o
title: 'Other CRI-O'
priority: 210
node:
- 'containerRuntimeVersion': '^cri-o://'
host:
- 'file:/var/lib/kubelet/kubeadm-flags.env': 'crio\.sock'
- 'file:/var/lib/kubelet/instance-config.yaml': 'crio\.sock'
paths: {}
remediation:
  edits: None
  why: 'CRI-O pulls the images, and the node has no containerd.'
verdict: Unsupported
why: 'CRI-O pulls the images, not containerd.'
registryAuth: none
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- finding: RuntimeNotContainerd
  text: 'Exclude these nodes from the RegistryMirror.'
confidence: Documented
sources:
- https://github.com/cri-o/cri-o
