namespace Peili.Flavors;

/// <summary>What can stand between a node's containerd and the agent. Every flavor has a step for each: its own, or the one that holds everywhere.</summary>
public enum Finding
{
    /// <summary><c>config_path</c> is empty, so containerd reads no hosts.toml.</summary>
    ConfigPathUnset,

    /// <summary>
    /// <c>config_path</c> lists several directories. containerd 2.1 and newer ignore such a list when they pull through the transfer
    /// service.
    /// </summary>
    ConfigPathList,

    /// <summary><c>discard_unpacked_layers</c> is on, so the node has layers to share only while the agent keeps them.</summary>
    LayersDiscarded,

    /// <summary>
    /// The deprecated <c>registry.mirrors</c> is set. Together with <c>config_path</c>, it prevents the CRI plugin from loading.
    /// </summary>
    LegacyMirrors,

    /// <summary>
    /// The deprecated <c>registry.configs.*.tls</c> is set. Together with <c>config_path</c>, it prevents the CRI plugin of containerd 1
    /// from loading.
    /// </summary>
    LegacyTls,

    /// <summary>The platform manages certs.d, and deletes or replaces files that others write there.</summary>
    HostsDirectoryOwned,

    /// <summary><c>config_path</c> is not the directory to which the agent writes.</summary>
    HostsDirectoryElsewhere,

    /// <summary>A registry has a directory of its own without the agent, which overrides <c>_default</c>.</summary>
    DefaultHidden,

    /// <summary>A hosts file of 0.6.0 or older has a mirror, or a ban on the registry, that today's settings do not ask for.</summary>
    HostsLeftOver,

    /// <summary>Hosts files remain in a former hosts directory of the agent, or in Spegel's <c>_backup</c>.</summary>
    HostsDirectoryUnused,

    /// <summary>A hosts.toml has an error or is outdated, so containerd ignores it or fails pulls.</summary>
    HostsFileInvalid,

    /// <summary>A hosts.toml names the capability <c>referrers</c>. containerd before 2.2 then rejects the whole file.</summary>
    ReferrersRefused,

    /// <summary>A lazy snapshotter (soci, gcfs, overlaybd) keeps layers out of the content store.</summary>
    LazySnapshotter,

    /// <summary>The embedded registry of k3s or RKE2 is on. It is another mirror, and writes the same files.</summary>
    EmbeddedRegistry,

    /// <summary>The node's container runtime is not containerd.</summary>
    RuntimeNotContainerd,

    /// <summary>The platform admits neither the agent's pod nor a change of containerd's configuration.</summary>
    AgentNotAdmitted,

    /// <summary>containerd does not respond on its socket.</summary>
    ContainerdUnreachable,

    /// <summary>containerd is older than 1.5, the first release with <c>config_path</c>.</summary>
    ContainerdTooOld,

    /// <summary>containerd's content store is not mounted into the agent's container.</summary>
    ContentPathNotMounted,

    /// <summary><c>content_sharing_policy</c> is isolated, so only images of the namespace <c>k8s.io</c> are shared.</summary>
    ContentIsolated,

    /// <summary><c>max_concurrent_unpacks</c> is 1: containerd 2.2 and newer could unpack several layers at once.</summary>
    UnpackingInTurn,

    /// <summary><c>max_concurrent_unpacks</c> is above 1, in a release of containerd that has a defect with this setting.</summary>
    UnpackingUnsafe,

    /// <summary>containerd finds neither igzip nor unpigz, and decompresses gzip layers with its own, slower code.</summary>
    SlowGzip,

    /// <summary><c>disabled_plugins</c> lists the CRI plugin.</summary>
    CriDisabled,

    /// <summary>The CRI plugin is enabled, but failed to load.</summary>
    CriNotLoaded,

    /// <summary>containerd's configuration cannot be parsed, or this version of containerd rejects it.</summary>
    ConfigurationInvalid,

    /// <summary>containerd was started with a configuration file that the agent cannot see.</summary>
    ConfigurationNotVisible,

    /// <summary>
    /// A drop-in has another configuration version than the main file. It overrides that file's settings, or prevents containerd 2.3.0 to
    /// 2.3.4 from starting.
    /// </summary>
    VersionMixing,

    /// <summary>The configuration was changed after containerd started, so it is not in effect yet.</summary>
    EditedSinceStart,

    /// <summary>containerd's test pull of a made-up image did not reach the agent.</summary>
    ProbeFailed,

    /// <summary>The agent does not respond on this node.</summary>
    AgentUnreachable,

    /// <summary>containerd is older than 1.6.25 or 1.7.10, so kubelet may delete this node's copies of loaded images.</summary>
    PinningUnsupported,

    /// <summary>Work of the agent fails, such as a background job or the reading of a blob. The finding clears itself.</summary>
    JobFailing,

    /// <summary>In the last 15 minutes the agent got too little CPU, and left pulls to their registries. The verdict stays.</summary>
    AgentStarved,

    /// <summary>The agent cannot ask a registry by itself, so pulls of images that the nodes hold wait for containerd's probe.</summary>
    RegistryProbed,

    /// <summary>containerd's configuration on k0s is the owner's own, so a drop-in cannot set <c>config_path</c>.</summary>
    ConfigurationUnmanaged,

    /// <summary>A drop-in of k0s has the format of containerd 1, which k0s 1.36 refuses.</summary>
    DropInOutdated,

    /// <summary>The agent of another node writes into the same hosts directory.</summary>
    HostsDirectoryShared,

    /// <summary>The hosts directory is on a read-only file system.</summary>
    HostsDirectoryReadOnly,

    /// <summary>The platform's settings name the agent behind another mirror, or only for some registries. The verdict stays.</summary>
    AgentBypassed,

    /// <summary>The platform's settings name only the agent, although <c>upstreamFallback</c> is on. The verdict stays.</summary>
    FallbackMissing,

    /// <summary>On EKS, a NodeConfig voids containerd's other settings at each boot. The verdict stays.</summary>
    NodeConfigHarmful,
}
