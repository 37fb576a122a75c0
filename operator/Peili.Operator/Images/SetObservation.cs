using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>What is known of an ImageSet and its nodes at one moment.</summary>
/// <param name="Set">The ImageSet.</param>
/// <param name="Nodes">The selected nodes that can have images, in the order in which they get them.</param>
/// <param name="Images">State of each image; the digest is the one that nodes are to have.</param>
/// <param name="Watched">What the nodes have.</param>
internal sealed record SetObservation(ImageSet Set, IReadOnlyList<Node> Nodes, IReadOnlyList<ImageStatus> Images, WatchedImages Watched)
{
    private readonly byte[]?[] _wanted =
        [.. Images.Select(image => ImageReferences.MayMove(Set.Spec, image.Name) && image.Digest.Length > 0 ? Convert.FromHexString(image.Digest["sha256:".Length..]) : null)];

    /// <summary>The other selected nodes, and why each cannot have images.</summary>
    public IReadOnlyList<(string Node, string Why)> Unavailable { get; init; } = [];

    /// <summary>Whether a set is for a node. What nodes have that are about to go is to be elsewhere before.</summary>
    public static bool Selects(ImageSetSpec spec, Node node) =>
        node is { Mirror: not null, IsLeaving: false }
        && NodeSelection.Selects(spec.NodeSelector, [.. spec.NodeSelectorExpressions, .. spec.NodeExpressions], node.Metadata.Labels);

    /// <summary>State of each image of the spec, as the status has it.</summary>
    public static ImageStatus[] ImagesOf(ImageSet set) =>
        [.. set.Spec.Images.Select(image => set.Status?.Images.FirstOrDefault(status => status.Name == image) ?? new ImageStatus { Name = image })];

    /// <summary>Whether a node has every image.</summary>
    public bool HasAll(Node node) => Enumerable.Range(0, Images.Count).All(image => Has(node, image));

    /// <summary>Whether a node has what an image stands for now.</summary>
    /// <param name="node">The node.</param>
    /// <param name="image">Position of the image.</param>
    public bool Has(Node node, int image) =>
        Watched.DigestOf(node.Name, ImageReferences.Of(Images[image])) is { Length: > 0 } digest && (_wanted[image] is not { } wanted || digest.SequenceEqual(wanted));

    /// <summary>Returns the state of an image's layers on a node; null if the node does not have the image.</summary>
    public LayerState? LayersOf(Node node, int image) =>
        Has(node, image) ? Watched.LayersOf(node.Name, ImageReferences.Of(Images[image])) : null;

    /// <summary>Whether a node has an image with all its layers. Only then can other nodes pull it from there.</summary>
    public bool IsCopy(Node node, int image) => LayersOf(node, image) == LayerState.Complete;

    /// <summary>The number of nodes that are to have an image.</summary>
    public int Copies => Set.Spec.Copies == 0 ? Nodes.Count : Math.Min(Set.Spec.Copies, Nodes.Count);
}
