using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Images to pull, and the nodes that need them.</summary>
[Rule("self.copies == 0 || self.startupWait.matches(r'" + Patterns.NoDuration + "')", Messages.CopiesWithoutWait)]
public sealed record ImageSetSpec
{
    /// <summary>The most images of a set, listed or from workloads.</summary>
    public const int MaxImages = 1000;

    private const string DefaultCheckInterval = "1h";
    private const string DefaultStartupWait = "0s";

    /// <summary>
    /// Image references as in a pod, by tag or by digest, such as docker.io/library/redis:7. At most 1000, each of at most 512 characters.
    /// </summary>
    [Items(MaxImages, Unique = true)]
    [Length(512, Min = 1)]
    [Pattern(Patterns.AnyImage, Patterns.AnyImageMessage)]
    public IReadOnlyList<string> Images { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Workloads whose images belong to the set, in addition to images. An image is added as soon as one of their pods has run it.
    /// Requires the ClusterRole peili-workload-reader for the operator. If unset, no workload is selected.
    /// </summary>
    public WorkloadSelector? Workloads { get; init; }

    /// <summary>Labels that a node must have to be selected. If unset, every node that a RegistryMirror owns is selected, including nodes that join later. At most 32.</summary>
    [Properties(32)]
    [Length(63)]
    [Pattern(Patterns.LabelValue, Patterns.LabelValueMessage)]
    [Rule("self.all(name, name.size() <= 317 && name.matches(r'" + Patterns.LabelKey + "'))", Patterns.LabelKeyMessage)]
    public IReadOnlyDictionary<string, string> NodeSelector { get; init => field = value ?? new Dictionary<string, string>(); } = new Dictionary<string, string>();

    /// <summary>Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. At most 16.</summary>
    [Items(16)]
    public IReadOnlyList<NodeExpression> NodeSelectorExpressions { get; init => field = value ?? []; } = [];

    /// <summary>Deprecated name of nodeSelectorExpressions. If both are set, all expressions must match. At most 16.</summary>
    [Items(16)]
    public IReadOnlyList<NodeExpression> NodeExpressions { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Number of nodes that store each image and pin it against garbage collection, spread over zones, up to 1000. If a node is removed or
    /// loses the image, another node pulls it. 0 selects every node, and pins nothing. Defaults to 0.
    /// </summary>
    [Range(0, 1000)]
    public int Copies { get; init; }

    /// <summary>Secrets in the operator's namespace for pulling the images. At most 16.</summary>
    [Items(16, Keys = ["name"])]
    public IReadOnlyList<LocalObjectReference> ImagePullSecrets { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Whether the set copies images from other nodes although their registry has never accepted its credentials, for example imported
    /// images. Every pod may then be able to use a private image on these nodes. If the registry answers 404 for an image, and its
    /// repository has no grants, every pod can pull it from the nodes. Defaults to false.
    /// </summary>
    public bool AllowUnverified { get; init; }

    /// <summary>
    /// Resource requests and limits of each container of the pods that pull; there is one container per image. If unset, the pods have
    /// none, unless the cluster requires them.
    /// </summary>
    public ResourceRequirements? Resources { get; init; }

    /// <summary>Maximum number of nodes that pull or stage at the same time, from 1 to 1000. Defaults to 50.</summary>
    [Range(1, 1000)]
    public int Parallelism { get; init; } = 50;

    /// <summary>
    /// How listed tags that move to another image in their registry are handled. With Follow, every node pulls the new image. With Ignore,
    /// nodes keep their image, and only nodes without an image pull the new one. The tags of workloads are always ignored. Defaults to
    /// Follow.
    /// </summary>
    public MovedTags MovedTags { get; init; }

    /// <summary>Interval at which one node checks whether a tag has moved, if movedTags is Follow. At least 1m. Defaults to 1h.</summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Duration, Patterns.DurationMessage)]
    [Rule("!self.matches(r'" + Patterns.Duration + "') || duration(self) >= duration('1m')", Messages.IntervalAtLeast)]
    public string CheckInterval { get; init => field = value ?? DefaultCheckInterval; } = DefaultCheckInterval;

    /// <summary>
    /// Maximum time that a new node keeps the startup taint peili.dev/agent-not-ready while it pulls these images, counted from the registration of the node. Up to 1h. 0s removes the taint
    /// without waiting for images. Defaults to 0s.
    /// </summary>
    [Length(16, Min = 1)]
    [Pattern(Patterns.Duration, Patterns.DurationMessage)]
    [Rule("!self.matches(r'" + Patterns.Duration + "') || duration(self) <= duration('1h')", Messages.StartupWaitAtMost)]
    public string StartupWait { get; init => field = value ?? DefaultStartupWait; } = DefaultStartupWait;
}
