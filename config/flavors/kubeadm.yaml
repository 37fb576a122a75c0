name: kubeadm
title: 'kubeadm and other plain containerd'
priority: 10
node:
- 'annotation:kubeadm.alpha.kubernetes.io/cri-socket': 'containerd'
# From 1.34 on, kubeadm sets no annotation, and writes nothing to the Node of a worker. It still labels the control planes.
cluster:
- 'fieldManager': '^kubeadm$'
host:
- 'file:/var/lib/kubelet/kubeadm-flags.env': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  moreHosts: /etc/docker/certs.d
  root: /var/lib/containerd
  state: /run/containerd
  dropIns: /etc/containerd/conf.d
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
remediation: {edits: Config, units: [containerd.service]}
bootstrap:
  edits: Config
  text: 'Run it as root after installing containerd, before kubeadm join.'
verdict: NeedsConfiguration
why: 'Depends on the containerd package. config_path is not set by default in containerd 2.1 and earlier. From 2.2 on the default works without a restart.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
confidence: SourceRead
sources:
- https://github.com/containerd/containerd
- https://github.com/containerd/containerd/issues/12415
- https://github.com/containerd/containerd/issues/12636
- https://github.com/containerd/containerd/issues/12808
