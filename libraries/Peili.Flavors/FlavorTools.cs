namespace Peili.Flavors;

/// <summary>How a person works on a node of a flavor, as remedies word it. The defaults are for a node with a shell.</summary>
public sealed record FlavorTools
{
    /// <summary>Those of a node with a shell, crictl and ctr.</summary>
    public static FlavorTools Shell { get; } = new();

    /// <summary>The command that lists the node's images.</summary>
    public string ListImages { get; init; } = "crictl images";

    /// <summary>The command that lists the listening ports with their processes.</summary>
    public string ListPorts { get; init; } = "ss -ltnup";

    /// <summary>The command that removes an image with all its names.</summary>
    public string RemoveImage { get; init; } = "crictl rmi";

    /// <summary>The sentence on restoring the hosts files of a node whose agent cannot do it.</summary>
    public string RestoreHosts { get; init; } = "When the node is up, run there: peili-agent cleanup --keep-configured";

    /// <summary>What to say in place of the ctr command that fetches discarded layers; null if the node has ctr.</summary>
    public string? WithoutCtr { get; init; }
}
