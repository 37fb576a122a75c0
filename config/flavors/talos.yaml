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
  kubeletImage: 'Put the images of kubelet, the sandbox and the agent into the image cache of Talos (talosctl image cache-create), or into
    a registry that stays up.'
verdict: Compatible
why: 'The agent writes its hosts files again whenever Talos deletes them, and keeps the layers that containerd would discard. Where
  SELinux denies that, the machine configuration must name the agent.'
registryAuth: none
hostsAccess: read
rewritesConfiguration: true
tools:
  listImages: 'talosctl image list'
  listPorts: 'talosctl netstat --listening --programs'
  removeImage: 'talosctl image remove, for each name with its digest in talosctl image list'
  restoreHosts: 'Talos restores them at its next boot (talosctl reboot).'
  withoutCtr: 'Talos has no command that fetches discarded layers. They return when a node that lacks the image pulls it while its agent
    runs. For an image that no pod of a node uses, remove all its names there first (talosctl image list, talosctl image remove).'
podSecurity: 'Enforces the level baseline. The namespace needs the level privileged.'
steps:
- finding: LayersDiscarded
  text: 'Add this file to the machine configuration, then reboot. From Talos 1.14 on, add the document in the comment instead, which
    needs no reboot.'
  snippet: |
    machine:
      files:
      - path: /etc/cri/conf.d/20-customization.part
        op: create
        content: |
          [plugins."io.containerd.cri.v1.images"]
            discard_unpacked_layers = false
    # apiVersion: v1alpha1
    # kind: CRICustomizationConfig
    # name: keep-layers
    # content: |
    #   [plugins."io.containerd.cri.v1.images"]
    #     discard_unpacked_layers = false
- finding: HostsDirectoryOwned
  text: 'If the agent cannot write the hosts directory, add it as a mirror to the machine configuration (talosctl patch machineconfig). If
    that already has mirrors for "*", make the agent the first of them (talosctl edit machineconfig).'
  snippet: |
    machine:
      registries:
        mirrors:
          "*":
            endpoints: ["http://127.0.0.1:29950"]
- finding: DefaultHidden
  text: 'An agent that can write the hosts directory adds itself within a minute. Otherwise list the agent as this registry''s first
    endpoint in the machine configuration, before its mirrors (talosctl edit machineconfig). If the registry has TLS settings, list the
    registry itself too, as below: Talos applies them only to listed endpoints. With overridePath, end the agent''s endpoint with /v2.'
  snippet: |
    machine:
      registries:
        mirrors:
          registry.example:
            endpoints: ["http://127.0.0.1:29950", "https://registry.example"]
- finding: AgentBypassed
  text: 'In the machine configuration, move the agent to the front of these endpoints (talosctl edit machineconfig; a patch appends).
    Unless SELinux is enforcing, you can remove it there instead: it then adds itself in front.'
- finding: FallbackMissing
  text: 'Remove skipFallback from that mirror in the machine configuration (talosctl edit machineconfig).'
- finding: HostsFileInvalid
  text: 'Correct the settings of that registry in the machine configuration (talosctl edit machineconfig).'
confidence: SourceRead
sources:
- https://github.com/siderolabs/talos
