using System.Collections.ObjectModel;
using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Nodes on which a pull in an outage has the same result.</summary>
/// <param name="OperatingSystem">Their operating system.</param>
/// <param name="Architecture">Their architecture.</param>
/// <param name="Pool">Their agents; null if they do not pull from peers.</param>
/// <param name="WhyNot">The reason why they do not; otherwise null.</param>
/// <param name="Nodes">The nodes; none if the group is only assumed.</param>
internal sealed record NodeGroup(string OperatingSystem, string Architecture, AgentPool? Pool, string? WhyNot, IReadOnlyList<Node> Nodes)
{
    public AgentHealth Health { get; init; }

    /// <summary>True if their agents only inspect them, and would serve in the mode Mirror.</summary>
    public bool IsInspected { get; init; }

    /// <summary>The nodes of this architecture, in any group, whose disks are too full to keep layers.</summary>
    public IReadOnlyList<string> FullDisks { get; init; } = [];

    /// <summary>The nodes, in any group, that are cordoned or being removed.</summary>
    public IReadOnlySet<string> LeavingNodes { get; init; } = ReadOnlySet<string>.Empty;

    /// <summary>The flavor of their agents.</summary>
    public Flavor Flavor => FlavorCatalog.BuiltIn.GetOrUnknown(Node.FlavorOfPool(Pool?.Flavor));

    public string Platform => $"{OperatingSystem}/{Architecture}";
}
