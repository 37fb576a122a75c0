using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>What is known of an ImageSet and its nodes at one moment. Images are addressed by their position in the spec.</summary>
/// <param name="Set">The ImageSet.</param>
/// <param name="Nodes">The selected nodes that can have images, in the order in which they get them.</param>
/// <param name="Images">State of each image; the digest is the one that nodes are to have.</param>
/// <param name="Watched">What the nodes have.</param>
internal sealed record SetObservation(ImageSet Set, IReadOnlyList<Node> Nodes, IReadOnlyList<ImageStatus> Images, INodeImages Watched)
{
    private readonly Dictionary<string, Node> _nodes = Nodes.ToDictionary(node => node.Name, StringComparer.Ordinal);
    private readonly Dictionary<(string Platform, string Reference), bool> _runsOn = [];

    /// <summary>The time of the observation.</summary>
    public DateTimeOffset Now { get; init; }

    /// <summary>The set's pull pods.</summary>
    public IReadOnlyList<Pod> Pods { get; init; } = [];

    /// <summary>The other selected nodes, and why each cannot have images.</summary>
    public IReadOnlyList<(string Node, string Why)> Unavailable { get; init; } = [];

    /// <summary>A remark for failed pulls, if Secrets of the spec do not exist. The kubelet pulls without them, and says nothing.</summary>
    public string MissingSecrets { get; init; } = "";

    /// <summary>The number of nodes that are to have an image.</summary>
    public int Copies => Set.Spec.Copies == 0 ? Nodes.Count : Set.Spec.Copies;

    /// <summary>Whether a set is for a node. What nodes have that are about to go is to be elsewhere before.</summary>
    public static bool Selects(ImageSetSpec spec, Node node) =>
        node is { Mirror: not null, IsLeaving: false }
        && NodeSelection.Selects(spec.NodeSelector, [.. spec.NodeSelectorExpressions, .. spec.NodeExpressions], node.Metadata.Labels);

    /// <summary>State of each image of the spec, as the status has it.</summary>
    public static ImageStatus[] ImagesOf(ImageSet set) =>
        [.. set.Spec.Images.Select(image => set.Status?.Images.FirstOrDefault(status => status.Name == image) ?? new ImageStatus { Name = image })];

    /// <summary>Returns one of <see cref="Nodes"/>; null for any other name.</summary>
    public Node? FindNode(string name) => _nodes.GetValueOrDefault(name);

    public int PositionOf(string image) => Images.Index().First(each => each.Item.Name == image).Index;

    /// <summary>The digest of an image on a node; null if it is not there.</summary>
    public string? DigestOn(string node, int image) => WatchedImages.TextOf(Watched.DigestOf(node, ReferenceOf(image)));

    /// <summary>Whether a node has every image.</summary>
    public bool HasAll(Node node) => Enumerable.Range(0, Images.Count).All(image => Has(node, image));

    /// <summary>Whether a node has what an image stands for now.</summary>
    public bool Has(Node node, int image) =>
        HasUsable(node, image) && (!MayMove(image) || Images[image].Digest.Length == 0 || IsWanted(node, image));

    /// <summary>Whether pods on a node can use an image of that name, of whichever digest.</summary>
    public bool HasUsable(Node node, int image) => !Watched.DigestOf(node.Name, ReferenceOf(image)).IsEmpty && !HasUnusable(node, image);

    /// <summary>
    /// Whether the name leads to an image for another platform on a node. A complete one may be data for an image volume, so it counts
    /// as unusable only while another node of the platform has one that it can run.
    /// </summary>
    public bool HasUnusable(Node node, int image) => Watched.LayersOf(node.Name, ReferenceOf(image)) is var state
        && (state == LayerState.PlatformMissing || (state == LayerState.OtherPlatform && RunsOn(node.Platform, ReferenceOf(image))));

    /// <summary>Returns the state of an image's layers on a node; null if the node does not have the image.</summary>
    public LayerState? LayersOf(Node node, int image) => Has(node, image) ? Watched.LayersOf(node.Name, ReferenceOf(image)) : null;

    /// <summary>Whether a node has an image with all its layers. Only then can other nodes pull it from there.</summary>
    public bool IsCopy(Node node, int image) => LayersOf(node, image) is LayerState.Complete or LayerState.OtherPlatform;

    /// <summary>Whether nodes follow an image's tag.</summary>
    public bool MayMove(int image) => ImageReferences.MayMove(Set.Spec, Images[image].Name);

    /// <summary>Whether the registry is to be asked where an image's tag points.</summary>
    public bool IsCheckDue(int image) => MayMove(image) && Images[image].Digest.Length > 0
        && GoDuration.TryParse(Set.Spec.CheckInterval, out var interval) && !(Now - Images[image].CheckedAt < interval);

    private string ReferenceOf(int image) => ImageReferences.Of(Images[image]);

    private bool IsWanted(Node node, int image)
    {
        var digest = Watched.DigestOf(node.Name, ReferenceOf(image));
        Span<char> hex = stackalloc char[2 * digest.Length];
        return Convert.TryToHexStringLower(digest, hex, out _) && Images[image].Digest.AsSpan().EndsWith(hex);
    }

    private bool RunsOn(string platform, string reference) => _runsOn.TryGetValue((platform, reference), out var runs) ? runs
        : _runsOn[(platform, reference)] = Nodes.Any(node => node.Platform == platform && !Watched.DigestOf(node.Name, reference).IsEmpty
            && Watched.LayersOf(node.Name, reference) is not (LayerState.PlatformMissing or LayerState.OtherPlatform));
}
