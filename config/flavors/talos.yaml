name: talos
title: 'Talos'
priority: 140
node:
- 'osImage': '^Talos '
host:
- 'file:/etc/os-release': '^ID="?talos"?$'
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/cri/containerd.toml
  dropIns: /etc/cri/conf.d
  hosts: /etc/cri/conf.d/hosts
  root: /var/lib/containerd
  state: /run/containerd
restart: 'talosctl reboot (not required from Talos 1.14 on)'
remediation:
  edits: None
  why: 'Talos generates containerd''s configuration from the machine configuration, on a read-only file system.'
bootstrap:
  edits: None
  text: 'Mirrors in the machine configuration can resolve tags, and the agent could not remove the address. Put the agent''s image
    into the image cache of Talos.'
verdict: Compatible
why: 'The agent writes its hosts files again whenever Talos deletes them, and keeps the layers that containerd would discard. Where
  SELinux denies that, the machine configuration must name the agent.'
registryAuth: none
hostsAccess: read
podSecurity: 'Enforces the level baseline. The namespace needs the level privileged.'
steps:
- finding: LayersDiscarded
  text: 'Add this file to the machine configuration, then reboot.'
  snippet: |
    machine:
      files:
      - path: /etc/cri/conf.d/20-customization.part
        op: create
        content: |
          [plugins."io.containerd.cri.v1.images"]
            discard_unpacked_layers = false
- finding: HostsDirectoryOwned
  text: 'If the agent cannot write the hosts directory, add it as a mirror to the machine configuration, and run it with --registry-auth none.'
  snippet: |
    machine:
      registries:
        mirrors:
          "*":
            endpoints: ["http://127.0.0.1:29950"]
confidence: SourceRead
sources:
- https://github.com/siderolabs/talos
