name: gke
title: 'GKE Standard'
priority: 100
node:
- 'kubeletVersion': '-gke\.'
- 'label:cloud.google.com/gke-nodepool': '.'
host:
- 'file:/home/kubernetes/bin': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/hosts.d
  root: /var/lib/containerd
  state: /run/containerd
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
remediation:
  edits: None
  why: 'GKE generates containerd''s configuration at each boot. Set registryHosts through the GKE API.'
bootstrap:
  edits: None
  text: 'GKE writes registryHosts again at each boot, so the agent could not remove the address.'
verdict: NeedsConfiguration
why: 'config_path is not set by default. Any entry in the node pool setting registryHosts sets it.'
registryAuth: none
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- findings: [ConfigPathUnset, LegacyMirrors]
  text: 'Save this unused entry in a file. Any entry makes GKE set config_path, and the agent then adds itself for every registry. Run gcloud container node-pools update POOL --containerd-config-from-file=FILE, which recreates the nodes. Requires GKE 1.34.1-gke.2980000 or later.'
  snippet: |
    registryHosts:
    - server: unused.invalid
      hosts:
      - host: https://unused.invalid
        capabilities: [HOST_CAPABILITY_PULL, HOST_CAPABILITY_RESOLVE]
- finding: LayersDiscarded
  text: 'Set spec.keepLayers.mode of the RegistryMirror to Enabled. GKE has no setting for discard_unpacked_layers.'
- finding: LazySnapshotter
  text: 'Disable image streaming. The gcfs snapshotter bypasses the content store.'
confidence: Documented
sources:
- https://cloud.google.com/kubernetes-engine/docs
- https://github.com/spegel-org/spegel/issues/38
- https://github.com/confidential-containers/cloud-api-adaptor/issues/2257
