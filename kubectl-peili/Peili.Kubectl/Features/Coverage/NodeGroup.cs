using System.Collections.ObjectModel;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Nodes on which a pull in an outage has the same result.</summary>
/// <param name="OperatingSystem">Their operating system.</param>
/// <param name="Architecture">Their architecture.</param>
/// <param name="AgentSet">Their agents; null if they do not pull from peers.</param>
/// <param name="WhyNot">The reason why they do not; otherwise null.</param>
/// <param name="Nodes">The nodes; none if the group is only assumed.</param>
internal sealed record NodeGroup(string OperatingSystem, string Architecture, AgentSet? AgentSet, string? WhyNot, IReadOnlyList<Node> Nodes)
{
    public AgentHealth Health { get; init; }

    /// <summary>True if their agents only inspect them, and would serve in the mode Mirror.</summary>
    public bool IsInspected { get; init; }

    /// <summary>The nodes of this architecture, in any group, whose disks are too full to keep layers.</summary>
    public IReadOnlyList<string> FullDisks { get; init; } = [];

    /// <summary>The nodes, in any group, that are cordoned or being removed.</summary>
    public IReadOnlySet<string> LeavingNodes { get; init; } = ReadOnlySet<string>.Empty;

    /// <summary>The flavor of their agents.</summary>
    public Flavor Flavor => FlavorCatalog.BuiltIn.GetOrUnknown(Node.FlavorOfVariant(AgentSet?.Flavor));

    public string Platform => $"{OperatingSystem}/{Architecture}";

    /// <summary>False if all of them have a containerd that fetches only one entry of an index.</summary>
    public bool MayPullByTransfer => Nodes.Count == 0 || Nodes.Any(node => ReleaseOf(node)?.PullsByTransfer != false);

    /// <summary>True if one of them is known to have such a containerd.</summary>
    public bool MayPullOneEntry => Nodes.Any(node => ReleaseOf(node)?.PullsByTransfer == false);

    private static ReleaseNumber? ReleaseOf(Node node) =>
        node.Status?.NodeInfo?.ContainerRuntimeVersion?.Split("://") is ["containerd", var version]
        && ReleaseNumber.TryParse(version, out var release) ? release : null;
}
