namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>What a registry does with a pull's request. These are the rows of <see cref="ResolutionPolicy"/>'s table.</summary>
internal enum RegistryVerdict
{
    /// <summary>The registry has the image, or refuses it.</summary>
    Answers,

    /// <summary>The registry has responded to nothing for a few seconds. It may be slow, or down.</summary>
    Slow,

    /// <summary>The registry responds with 404.</summary>
    Missing,

    /// <summary>The pull cannot use the registry: see <see cref="Mirror.Upstream.HostOutcome"/>.</summary>
    Outage,
}
