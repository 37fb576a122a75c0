using System.Collections.ObjectModel;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Oci;
using Peili.Operator.Cluster.Agents;
using Peili.Shared;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What is known of an ImageSet and its nodes at one moment. Images are addressed by their position.</summary>
/// <param name="Set">The ImageSet.</param>
/// <param name="Nodes">The selected nodes that can have images, in the order in which they get them.</param>
/// <param name="Images">State of each image; the digest is the one that nodes are to have.</param>
/// <param name="Watched">What the nodes have.</param>
internal sealed record SetObservation(ImageSet Set, IReadOnlyList<Node> Nodes, IReadOnlyList<ImageStatus> Images, INodeImages Watched)
{
    private static readonly TimeSpan s_reportTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, Node> _nodes = Nodes.ToDictionary(node => node.Name, StringComparer.Ordinal);
    private readonly Dictionary<(string Platform, string Reference), bool> _runsOn = [];
    private readonly Dictionary<(string Name, string Reference, string Digest, string? Platform), HolderCounts> _counts = [];
    private readonly Dictionary<string, int> _platforms = Nodes.CountBy(node => node.Platform).ToDictionary(StringComparer.Ordinal);

    private readonly Lazy<Dictionary<string, int>> _positions =
        new(() => Images.Index().ToDictionary(image => image.Item.Name, image => image.Index, StringComparer.Ordinal));

    private readonly Lazy<Dictionary<string, string>> _containers = new(() => PullPod.ContainersOf(Images.Select(image => image.Name)));

    /// <summary>The time of the observation.</summary>
    public DateTimeOffset Now { get; init; }

    /// <summary>The set's pull pods.</summary>
    public IReadOnlyList<Pod> Pods { get; init; } = [];

    /// <summary>For each node whose pod was just read: the references that its images were admitted with.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<(string Image, string AdmittedAs)>> Admissions { get; init; } =
        ReadOnlyDictionary<string, IReadOnlyList<(string Image, string AdmittedAs)>>.Empty;

    /// <summary>What the agents stage; null if none can.</summary>
    public INodeStaging? Staging { get; init; }

    /// <summary>What keeps nodes from pinning; null if pins are not planned.</summary>
    public INodePins? Pins { get; init; }

    /// <summary>The key of the operator's additional startup taint; null for none.</summary>
    public string? StartupTaint { get; init; }

    /// <summary>The other selected nodes, and why each cannot have images.</summary>
    public IReadOnlyList<(string Node, string Why)> Unavailable { get; init; } = [];

    /// <summary>The reason why images of the selected workloads are missing in <see cref="Images"/>; null if none are.</summary>
    public (string Reason, string Message)? WorkloadProblem { get; init; }

    /// <summary>What the set cannot see of its workloads, although it works; null if it sees all.</summary>
    public (string Reason, string Message)? WorkloadWarning { get; init; }

    /// <summary>The images that pods of the selected workloads have run, and since when that is known.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> RunSince { get; init; } = ReadOnlyDictionary<string, DateTimeOffset>.Empty;

    /// <summary>All RegistryMirrors.</summary>
    public IReadOnlyList<RegistryMirror> Mirrors { get; init; } = [];

    /// <summary>The set's pull secrets.</summary>
    public SetSecrets Secrets { get; init; } = new(Set, _ => "");

    /// <summary>The images that their registry may have deleted or restored.</summary>
    public IReadOnlySet<string> Doubted { get; init; } = ReadOnlySet<string>.Empty;

    /// <summary>The nodes on which another set has just started pulls.</summary>
    public IReadOnlySet<string> PacedNodes { get; init; } = ReadOnlySet<string>.Empty;

    /// <summary>The number of nodes that are to have an image.</summary>
    public int Copies => Set.Spec.Copies == 0 ? Nodes.Count : Set.Spec.Copies;

    /// <summary>Whether a set is for a node. What nodes have that are about to go is to be elsewhere before.</summary>
    public static bool Selects(ImageSetSpec spec, Node node) =>
        node is { Mirror: not null, IsLeaving: false }
        && NodeSelection.Selects(spec.NodeSelector, [.. spec.NodeSelectorExpressions, .. spec.NodeExpressions], node.Metadata.Labels);

    /// <summary>Returns one of <see cref="Nodes"/>; null for any other name.</summary>
    public Node? FindNode(string name) => _nodes.GetValueOrDefault(name);

    public bool Contains(string image) => _positions.Value.ContainsKey(image);

    public int PositionOf(string image) => _positions.Value[image];

    public string ReferenceOf(int image) => ImageReferences.Of(Images[image]);

    /// <summary>The state of a pod's images, without those that have left the set.</summary>
    public IReadOnlyList<PullResult> ResultsOf(Pod pod) => PullPod.Read(pod, _containers.Value, Now);

    /// <summary>
    /// Whether no pod of a selected workload has run an image yet. The set does not pull it: otherwise, whoever may create a workload
    /// could fetch any image with the credentials of the set. After such a pod, the set waits a moment for its node's report.
    /// </summary>
    public bool AwaitsPod(int image) => Images[image] is { Workload.Length: > 0, Digest.Length: 0 }
        && !(RunSince.TryGetValue(Images[image].Name, out var since) && Now - since > s_reportTime
            && Watched.IsSettled(ReferenceOf(image)));

    /// <summary>Whether the registry has yet to accept the credentials of the set for an image.</summary>
    public bool NeedsPermission(int image) => Images[image].PulledAt is null && !Set.Spec.AllowUnverified;

    /// <summary>
    /// Whether nodes may answer the set's pulls in place of the registry. kubelet takes any success for the registry's permission, and
    /// opens the image to all pods if the pull had no credentials.
    /// </summary>
    public bool IsPermitted(int image) => Set.Spec.AllowUnverified || (Images[image].PulledAt is not null && Secrets.Lost.Count == 0);

    /// <summary>Whether the credentials of the set have yet to pull the image of a workload.</summary>
    public bool IsUntried(int image) => Images[image].Workload.Length > 0 && NeedsPermission(image);

    /// <summary>Whether readiness depends on an image. Without <c>copies</c>, a workload's own pods pull what the set may not.</summary>
    public bool IsRequired(int image) => !AwaitsPod(image) && (Set.Spec.Copies > 0 || Images[image].Reason != PullResult.PullDenied);

    /// <summary>The digest of an image on a node; null if it is not there.</summary>
    public string? DigestOn(string node, int image) => Watched.Find(node, ReferenceOf(image))?.Digest;

    /// <summary>The digest of an image on most nodes of the cluster that have it; null if none has it.</summary>
    public string? MostHeld(int image) => Watched.HoldersOf(ReferenceOf(image)).Select(node => Watched.Find(node, ReferenceOf(image)))
        .OfType<HeldImage>().Where(held => held.Layers != LayerState.PlatformMissing)
        .CountBy(held => held.Digest, StringComparer.Ordinal).OrderByDescending(digest => digest.Value).FirstOrDefault().Key;

    /// <summary>The set's nodes that have anything under an image's name.</summary>
    public IEnumerable<Node> NodesWithName(int image) => Watched.HoldersOf(ReferenceOf(image)).Select(FindNode).OfType<Node>();

    /// <summary>The set's nodes that have what an image stands for now.</summary>
    public IEnumerable<Node> HoldersOf(int image) => NodesWithName(image).Where(node => Has(node, image));

    /// <summary>
    /// The copies that an image is to have; a null platform stands for all. A copy has the layers of one platform, so the image of a
    /// workload needs its copies on each platform that uses it.
    /// </summary>
    public IReadOnlyList<(string? Platform, int Copies)> TargetsOf(int image)
    {
        string[] used = Set.Spec.Copies == 0 || _platforms.Count < 2 || Images[image].Workload.Length == 0 ? []
            : [.. Watched.HoldersOf(ReferenceOf(image)).Where(node => CanRun(node, image)).Select(Watched.PlatformOf)
                .Intersect(_platforms.Keys, StringComparer.Ordinal)];
        return used.Length == 0 ? [(null, Copies)] : [.. used.Select(platform => (platform, Math.Min(Copies, _platforms[platform])))];
    }

    /// <summary>The number of copies that an image lacks: on the given platform, or else on the one that lacks most.</summary>
    public int ShortageOf(int image, string? platform = null) => TargetsOf(image)
        .Where(target => platform is null || (target.Platform ?? platform) == platform)
        .Select(target => target.Copies - CountsOf(image, target.Platform).Copies).Append(0).Max();

    /// <summary>Counts the holders of an image, on one platform or on all.</summary>
    public HolderCounts CountsOf(int image, string? platform = null)
    {
        var key = (Images[image].Name, ReferenceOf(image), Images[image].Digest, platform);
        if (!_counts.TryGetValue(key, out var counts))
        {
            var nodes = NodesWithName(image).Where(node => platform is null || node.Platform == platform);
            foreach (var held in nodes.Select(node => Wanted(node, image)).OfType<HeldImage>())
            {
                counts = counts.Add(held);
            }

            _counts[key] = counts;
        }

        return counts;
    }

    /// <summary>Whether a node has every required image.</summary>
    public bool HasAll(Node node) => Enumerable.Range(0, Images.Count).All(image => !IsRequired(image) || Has(node, image));

    /// <summary>Whether a node has what an image stands for now.</summary>
    public bool Has(Node node, int image) => Wanted(node, image) is not null;

    /// <summary>Whether pods on a node can use an image of that name, of whichever digest.</summary>
    public bool HasUsable(Node node, int image) => Watched.Find(node.Name, ReferenceOf(image)) is { } held && IsUsable(node, image, held);

    /// <summary>Whether the name leads to an image for another platform on a node.</summary>
    public bool HasUnusable(Node node, int image) =>
        Watched.Find(node.Name, ReferenceOf(image)) is { } held && !IsUsable(node, image, held);

    /// <summary>Returns the state of an image's layers on a node; null if the node does not have the image.</summary>
    public LayerState? LayersOf(Node node, int image) => Wanted(node, image)?.Layers;

    /// <summary>What a node's copy lacks of the other entries for its platform.</summary>
    public EntryGap GapOf(Node node, int image) => Wanted(node, image)?.Gap ?? EntryGap.None;

    /// <summary>Whether a node has an image with all its layers. Only then can other nodes pull it from there.</summary>
    public bool IsCopy(Node node, int image) => LayersOf(node, image) is LayerState.Complete or LayerState.OtherPlatform;

    /// <summary>Whether nodes follow an image's tag.</summary>
    public bool MayMove(int image) => ImageReferences.MayMove(Set.Spec, Images[image]);

    /// <summary>Whether the registry is to be asked where an image's tag points, or whether it has the image.</summary>
    public bool IsCheckDue(int image) => Images[image].Digest.Length > 0
        && (Doubted.Contains(Images[image].Name) || ((MayMove(image) || Images[image].DeletedAt is not null) && IsCheckOld(image)));

    private bool IsCheckOld(int image) =>
        GoDuration.TryParse(Set.Spec.CheckInterval, out var interval) && !(Now - Images[image].CheckedAt < interval);

    private HeldImage? Wanted(Node node, int image) =>
        Watched.Find(node.Name, ReferenceOf(image)) is { } held && IsUsable(node, image, held)
        && (Images[image].Digest.Length == 0 || Images[image].Digest == held.Digest || !MayMove(image)) ? held : null;

    /// <summary>
    /// A complete image for another platform may be data for an image volume. So it counts as unusable only while another node of the
    /// platform has one that it can run.
    /// </summary>
    private bool IsUsable(Node node, int image, HeldImage held) =>
        held.Layers != LayerState.PlatformMissing && (held.Layers != LayerState.OtherPlatform || !RunsOn(node.Platform, image));

    private bool RunsOn(string platform, int image) => _runsOn.TryGetValue((platform, ReferenceOf(image)), out var runs) ? runs
        : _runsOn[(platform, ReferenceOf(image))] = NodesWithName(image).Any(node => node.Platform == platform && CanRun(node.Name, image));

    private bool CanRun(string node, int image) =>
        Watched.Find(node, ReferenceOf(image)) is { Layers: not (LayerState.PlatformMissing or LayerState.OtherPlatform) };
}
