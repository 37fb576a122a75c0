using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Selected nodes with the same flavor and verdict.</summary>
public sealed record FlavorStatus
{
    /// <summary>Flavor of the nodes, such as <c>eks-al2023</c>.</summary>
    [Length(63, Min = 1)]
    public required string Name { get; init => field = Bounded.Text(value, 63); }

    /// <summary>Number of nodes.</summary>
    [Range(0, int.MaxValue)]
    public int Nodes { get; init; }

    /// <summary>Whether these nodes support mirroring.</summary>
    public required Verdict Verdict { get; init; }

    /// <summary>Most frequent finding on these nodes, in CamelCase.</summary>
    [Length(64)]
    public string Reason { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>Description of that finding, and of the others on the first node that has it.</summary>
    [Length(2048)]
    public string Message { get; init => field = Bounded.Text(value, 2048); } = "";

    /// <summary>Steps for these nodes, or where to find them if the nodes differ. Empty if nothing has to be done.</summary>
    [Length(4096)]
    public string Remedy { get; init => field = Bounded.Text(value, 4096); } = "";
}
