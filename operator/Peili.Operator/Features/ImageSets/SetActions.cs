using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the controller is to do for an ImageSet.</summary>
/// <param name="Status">The status to write.</param>
/// <param name="History">The history for the next plan, once the status is written.</param>
internal sealed record SetActions(ImageSetStatus Status, PullHistory History)
{
    /// <summary>The events to record.</summary>
    public IReadOnlyList<(bool IsWarning, string Reason, string Message)> Events { get; init; } = [];

    /// <summary>The nodes whose agent is to report what a pull has left there.</summary>
    public IReadOnlyList<Node> Ask { get; init; } = [];

    /// <summary>The pods to delete.</summary>
    public IReadOnlyList<Pod> Delete { get; init; } = [];

    /// <summary>The pods to create.</summary>
    public IReadOnlyList<(Node Node, IReadOnlyList<string> Images)> Create { get; init; } = [];

    /// <summary>The digests that nodes are to pin; null if the earlier ones stay.</summary>
    public IReadOnlySet<(string Node, string Digest)>? Pins { get; init; }

    /// <summary>Returns the references that nodes are staging or pulling, by node.</summary>
    public ILookup<string, string> ListIncoming()
    {
        var references = Status.Images.ToDictionary(image => image.Name, ImageReferences.Of, StringComparer.Ordinal);
        var pulled = History.Pods.SelectMany(pod => pod.Value.Images.Select(image => (Node: pod.Key, Image: image)));
        var staged = History.Staged.SelectMany(node => node.Value.Select(staging => (Node: node.Key, staging.Image)));
        return pulled.Concat(staged).Where(incoming => references.ContainsKey(incoming.Image))
            .ToLookup(incoming => incoming.Node, incoming => references[incoming.Image], StringComparer.Ordinal);
    }
}
