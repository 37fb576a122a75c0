using System.Text.Json.Serialization;
using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Desired state of a RegistryMirror.</summary>
[Rule(
    "self.upstreamFallback || self.resolveTags != 'Never' || (has(self.additionalMirrors) && self.additionalMirrors.size() > 0)",
    Messages.SomebodyResolves)]
[Rule("!has(self.privateImages) || self.privateImages != 'Refuse' || self.resolveTags != 'Always'", Messages.RegistriesAreAsked)]
[Rule(
    "!has(self.privateImages) || self.privateImages != 'Verified' || "
    + "(self.resolveTags != 'Always' && self.upstream.pullCredentials == 'Use')",
    Messages.GrantsNeeded)]
[Rule(
    "!has(self.registries) || self.registries.size() == 0 || !has(self.additionalMirrors) || "
    + "self.additionalMirrors.all(mirror, !has(mirror.registries) || mirror.registries.all(host, host in self.registries))",
    Messages.RegistriesOfMirrors)]
[Rule(
    "!has(self.bootstrap.address) || self.bootstrap.address == '' || "
    + "!(self.bootstrap.port in [self.ports.registry, self.ports.peer, self.ports.ops, self.ports.metrics])",
    Messages.BootstrapPort)]
public sealed record RegistryMirrorSpec
{
    /// <summary>
    /// Mirror configures containerd and mirrors images. Inspect changes nothing of containerd and reverts earlier changes of the agents;
    /// each NodeMirrorStatus reports the verdict, the pending changes, and whether a restart is required. Defaults to Mirror.
    /// </summary>
    public MirrorMode Mode { get; init; }

    /// <summary>
    /// Registries to mirror, as host or host:port as in image names, such as docker.io. If unset, every registry is mirrored, except
    /// those on localhost or another loopback address. At most 32, each of at most 260 characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(260, Min = 1)]
    [Pattern(Patterns.RegistryHost, Patterns.RegistryHostMessage)]
    [Rule("!(self in ['index.docker.io', 'registry-1.docker.io', 'hub.docker.com', 'registry.hub.docker.com'])", Messages.DockerHub, OnItems = true)]
    public IReadOnlyList<string> Registries { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Image names that the nodes do not serve, as regular expressions (RE2) that are matched against host/repository:tag and
    /// host/repository@digest. To keep an image on its node, match the repository: with a filter on a tag, the nodes still share the image
    /// by digest. An expression matches anywhere in the name unless it is anchored. At most 32, each of at most 512 characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(512, Min = 1)]
    [Rule("''.matches(self) in [true, false]", Messages.Filter, OnItems = true)]
    [Rule("!self.contains('[:') && !self.contains('-[')", Messages.FilterClasses, OnItems = true)]
    public IReadOnlyList<string> Filters { get; init => field = value ?? []; } = [];

    /// <summary>
    /// How tags are resolved to digests. WhenUpstreamDown uses the upstream registry, and the nodes of the cluster only while it does not
    /// respond. Always prefers the nodes of the cluster, which is faster but may return an outdated digest. It also opens the private
    /// images on these nodes to pods without the pull secret. Never uses only the upstream registry. Layers are served by the nodes in each
    /// mode. Defaults to WhenUpstreamDown.
    /// </summary>
    public ResolveTags ResolveTags { get; init; }

    /// <summary>
    /// How images that need credentials are handled while their registry does not respond. Verified lets nodes serve an image only to
    /// pods that its registry would have served, judged by earlier pulls. Serve lets them serve every image that they store to every pod,
    /// including private images to pods without the pull secret. Refuse lets them serve only the images in publicImages, so that new pulls
    /// of all other images fail. If unset, Verified applies, or Serve with resolveTags Always or upstream.pullCredentials Ignore.
    /// </summary>
    public PrivateImages? PrivateImages { get; init; }

    /// <summary>The value that applies. The schema has no default, because it depends on other fields.</summary>
    [JsonIgnore]
    public PrivateImages EffectivePrivateImages => PrivateImages ?? (UsesGrants ? Crds.PrivateImages.Verified : Crds.PrivateImages.Serve);

    /// <summary>True if agents see the credentials of each pull, which they need to record and check grants.</summary>
    [JsonIgnore]
    public bool UsesGrants => ResolveTags != ResolveTags.Always && Upstream.PullCredentials == PullCredentialsMode.Use;

    /// <summary>
    /// Registries, such as registry.k8s.io, and repositories, such as docker.io/library, whose images every pod gets in an outage. A
    /// repository includes all repositories below it. If privateImages is Refuse, nodes serve only these. Verified needs no list, because
    /// agents detect public images; it skips that check for listed ones. At most 32, each of at most 260 characters.
    /// </summary>
    [Items(32, Unique = true)]
    [Length(260, Min = 1)]
    [Pattern(Patterns.Repository, Patterns.RepositoryMessage)]
    public IReadOnlyList<string> PublicImages { get; init => field = value ?? []; } = [];

    /// <summary>How agents ask the upstream registries whether a pod may have an image.</summary>
    public UpstreamSpec Upstream { get; init => field = value ?? new UpstreamSpec(); } = new();

    /// <summary>Additional mirrors, such as pull-through caches. containerd tries them in this order, after the agent and before the upstream registry. At most 16.</summary>
    [Items(16, Keys = ["url"])]
    public IReadOnlyList<AdditionalMirror> AdditionalMirrors { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Whether containerd falls back to the upstream registry for images that no mirror has. If false, nodes never connect to the upstream registry (air gap). Defaults to true.
    /// </summary>
    public bool? UpstreamFallback { get; init => field = value ?? true; } = true;

    /// <summary>
    /// How mirrors that are already configured in a node's containerd are handled. Keep lets containerd try them after the agent. Replace disables them and restores them when the
    /// node is released. Defaults to Keep.
    /// </summary>
    public ExistingHosts ExistingHosts { get; init; }

    /// <summary>
    /// Labels that a node must have to be selected. If unset, every Linux node is selected. If several RegistryMirrors select a node, the one with the highest priority owns it,
    /// and among those with the same priority the oldest. At most 32.
    /// </summary>
    [Properties(32)]
    [Length(63)]
    [Pattern(Patterns.LabelValue, Patterns.LabelValueMessage)]
    [Rule("self.all(name, name.size() <= 317 && name.matches(r'" + Patterns.LabelKey + "'))", Patterns.LabelKeyMessage)]
    [Rule(
        "!('peili.dev/mirror' in self) && !('peili.dev/flavor' in self)",
        Messages.NoOwnLabels)]
    [Rule("!('kubernetes.io/os' in self) || self['kubernetes.io/os'] == 'linux'", Messages.LinuxOnly)]
    public IReadOnlyDictionary<string, string> NodeSelector { get; init => field = value ?? new Dictionary<string, string>(); } = new Dictionary<string, string>();

    /// <summary>
    /// Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. For example, {key: pool, operator: NotIn, values:
    /// [gpu]} selects every node outside the pool gpu. At most 32.
    /// </summary>
    [Items(32)]
    [Rule("self.all(expression, !(expression.key in ['peili.dev/mirror', 'peili.dev/flavor']))", Messages.NoOwnLabels)]
    public IReadOnlyList<NodeExpression> NodeSelectorExpressions { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Priority among the RegistryMirrors that select the same node. The one with the highest priority owns the node. Between -1000000 and 1000000. Defaults to 0.
    /// </summary>
    [Range(-1_000_000, 1_000_000)]
    public int Priority { get; init; }

    /// <summary>Tolerations of the agent pods. Defaults to tolerating every taint. At most 64.</summary>
    [Items(64)]
    public IReadOnlyList<Toleration> Tolerations { get; init => field = value ?? s_everyTaint; } = s_everyTaint;

    /// <summary>Settings of the agent pods: image, resources, log level, environment.</summary>
    public AgentSpec Agent { get; init => field = value ?? new AgentSpec(); } = new();

    /// <summary>Host ports of the agents.</summary>
    public PortsSpec Ports { get; init => field = value ?? new PortsSpec(); } = new();

    /// <summary>Paths of containerd on the nodes, and remediation of its configuration.</summary>
    public ContainerdSpec Containerd { get; init => field = value ?? new ContainerdSpec(); } = new();

    /// <summary>Keeping of layers on nodes whose containerd discards them after unpacking (discard_unpacked_layers).</summary>
    public KeepLayersSpec KeepLayers { get; init => field = value ?? new KeepLayersSpec(); } = new();

    /// <summary>Names and size of the images that kubectl peili load may store on these nodes.</summary>
    public LoadedImagesSpec LoadedImages { get; init => field = value ?? new LoadedImagesSpec(); } = new();

    /// <summary>Relaying of layers that a node is still downloading. With it, many nodes that pull the same new image download it once from the upstream registry.</summary>
    public RelaySpec Relay { get; init => field = value ?? new RelaySpec(); } = new();

    /// <summary>Limits for uploads from a node to other nodes.</summary>
    public UploadsSpec Uploads { get; init => field = value ?? new UploadsSpec(); } = new();

    /// <summary>Serving of the agent's image and the sandbox image to new nodes, so that they start while the registry is down.</summary>
    public BootstrapSpec Bootstrap { get; init => field = value ?? new BootstrapSpec(); } = new();

    /// <summary>Metrics of the agents.</summary>
    public MetricsSpec Metrics { get; init => field = value ?? new MetricsSpec(); } = new();

    /// <summary>Rolling update of the agents.</summary>
    public UpdateStrategySpec UpdateStrategy { get; init => field = value ?? new UpdateStrategySpec(); } = new();

    /// <summary>
    /// How the Pod Security label enforce of the operator's namespace is managed. Agents need the level privileged, because they use the host's network and paths. Apply sets the label.
    /// Report leaves it unchanged and reports a lower level in the condition PodSecurityReady. Defaults to Apply.
    /// </summary>
    public PodSecurityMode PodSecurity { get; init; }

    /// <summary>
    /// How the startup taint peili.dev/agent-not-ready is handled. Nodes registered with this taint run no other pods before the agent is ready. Remove removes the taint when the
    /// agent is ready and has reached a peer, or else 5 minutes after the node was registered. The startupWait of an ImageSet can keep
    /// the taint for up to an hour.
    /// Ignore leaves it in place. Defaults to Remove.
    /// </summary>
    public StartupTaintMode StartupTaint { get; init; }

    private static readonly IReadOnlyList<Toleration> s_everyTaint = [new Toleration { Operator = "Exists" }];
}
