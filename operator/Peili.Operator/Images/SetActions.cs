using Peili.Crds;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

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
}
