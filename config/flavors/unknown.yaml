name: unknown
title: 'Unknown'
priority: 0
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  moreHosts: /etc/docker/certs.d
  root: /var/lib/containerd
restart: 'systemctl restart containerd'
remediation: {edits: Config, units: [containerd.service]}
bootstrap:
  edits: Config
  text: 'Run it as root after installing containerd, before kubelet starts.'
verdict: Unknown
why: 'The node matches no known flavor. The verdict depends on the configuration of its containerd.'
registryAuth: header
podSecurity: 'The namespace needs the level privileged.'
# These steps apply to every flavor that has no step of its own for the finding. Names in braces are replaced by the values of the flavor; {source} is where a setting lasts.
steps:
- findings: [ConfigPathUnset, ConfigPathList]
  text: 'Set config_path to "{hosts}" in {config}. If the file has the table below, do not repeat its header. Then, one node at a time: {restart}.{remediate}'
  snippets:
  - config: 1
    text: |
      [plugins.cri.registry]
        config_path = "{hosts}"
  - config: 2
    text: |
      [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "{hosts}"
  - config: 3
    text: |
      [plugins."io.containerd.cri.v1.images".registry]
        config_path = "{hosts}"
- finding: LayersDiscarded
  text: 'Set discard_unpacked_layers to false in {config}, or in the drop-in that sets it. Then, one node at a time: {restart}.{remediate}'
  snippets:
  - config: 1
    text: |
      [plugins.cri.containerd]
        discard_unpacked_layers = false
  - config: 2
    text: |
      [plugins."io.containerd.grpc.v1.cri".containerd]
        discard_unpacked_layers = false
  - config: 3
    text: |
      [plugins."io.containerd.cri.v1.images"]
        discard_unpacked_layers = false
- findings: [LegacyMirrors, LegacyTls]
  text: 'Write the hosts files that the finding prints, which replace these tables. Delete the tables when you set config_path, because containerd does not load the CRI plugin with both.'
- finding: HostsDirectoryElsewhere
  text: 'Set spec.containerd.hostsPath of the RegistryMirror to the directory that containerd reads; without the operator, set --hosts-dir.{own-mirror}'
- finding: DefaultHidden
  text: 'An agent that writes the hosts files adds itself within a minute; if this lasts, its log has the cause. On a node that peili-agent configure has set up, run that again.'
- finding: AgentBypassed
  text: 'In the settings from which the platform generates this file, make the agent the first mirror.'
- finding: FallbackMissing
  text: 'In the settings from which the platform generates this file, allow the registry after the agent.'
- finding: HostsFileInvalid
  text: 'Correct the line that the finding names. containerd reads the file again at the next pull.'
- finding: ReferrersRefused
  text: 'Remove "referrers" from the capabilities in this file, or update containerd to 2.2 or later.'
- finding: LazySnapshotter
  text: 'Use the snapshotter overlayfs. A lazy snapshotter does not keep layers in the content store, so the node cannot share them.'
- finding: RuntimeNotContainerd
  text: 'Exclude these nodes from the RegistryMirror.'
- finding: AgentNotAdmitted
  text: 'Exclude these nodes from the RegistryMirror.'
- finding: ContainerdUnreachable
  text: 'Check that containerd is running. If its socket is elsewhere, set spec.containerd.socketPath of the RegistryMirror, or --containerd-socket of the agent.{own-mirror}'
- finding: ContainerdTooOld
  text: 'Update containerd to 1.6 or later.'
- finding: ContentPathNotMounted
  text: 'Set spec.containerd.contentPath of the RegistryMirror to the directory that the finding names. The operator then mounts it into the agent pod.{own-mirror}'
- finding: ContentIsolated
  text: 'Set content_sharing_policy to shared, the default, in {config}, unless you need isolated namespaces. Then: {restart}.'
  snippet: |
    [plugins."io.containerd.metadata.v1.bolt"]
      content_sharing_policy = "shared"
- finding: UnpackingInTurn
  text: 'Set max_concurrent_unpacks to the number of spare processors, in {source}. Then: {restart}.{remediate-unpacks}'
  snippet: |
    [plugins."io.containerd.transfer.v1.local"]
      max_concurrent_unpacks = 4
- finding: UnpackingUnsafe
  text: 'Update containerd, or set max_concurrent_unpacks to 1 in {source}. Then: {restart}.{remediate-one-unpack} Images that 2.2.0 to 2.2.2 unpacked with it stay wrong until you remove them from the node.'
- finding: SlowGzip
  text: 'Install the first program that the finding names, or remove the variable that disables it. igzip is in the package isal or isa-l-tools, unpigz in pigz. containerd looks for it only once, so then: {restart}.'
- finding: CriDisabled
  text: 'Remove the CRI plugin from disabled_plugins. Then: {restart}.{remediate}'
- finding: CriNotLoaded
  text: 'Correct the error that the finding names. Then: {restart}. Until then, the kubelet cannot run pods.'
- finding: ConfigurationInvalid
  text: 'Correct the line that the finding names. containerd cannot start with it.'
- finding: ConfigurationNotVisible
  text: 'Set spec.containerd.configPath of the RegistryMirror to this file. The operator then mounts its directory into the agent pod. Without the operator, run peili-agent check on the host, not in a container.{own-mirror}'
- finding: VersionMixing
  text: 'Change the drop-in to the version of {config} and to the plugin names of that version. Then: {restart}.'
- finding: EditedSinceStart
  text: 'Restart containerd to apply the changed file, one node at a time: {restart}.'
- finding: ProbeFailed
  text: 'Fix the other findings first. If there are none, check that the agent is running, and that the containerd of the kubelet uses {hosts}.'
- finding: AgentUnreachable
  text: 'Check that the agent is running on this node, and that no other process listens on its address (--registry-address).'
confidence: Unconfirmed
sources: []
