namespace Peili.NodeAgent.Common.Configuration;

/// <summary>How the agent asks the upstream registries whether a pull may have an image.</summary>
internal sealed record UpstreamOptions
{
    /// <summary>containerd 2.3 waits this long for a response.</summary>
    public static readonly TimeSpan MaxSilenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>True if the agent obtains the credentials of pulls from containerd, and probes with them.</summary>
    public bool UsesPullCredentials { get; init; } = true;

    /// <summary>The time after which a registry that responds to nothing is down.</summary>
    public TimeSpan SilenceTimeout { get; init; } = MaxSilenceTimeout;

    /// <summary>Registries and repositories whose credentials belong to the node, so that a pull needs no grant.</summary>
    public IReadOnlyList<string> NodeCredentials { get; init; } = [];

    /// <summary>Registries and repositories that see a GET for each pull.</summary>
    public IReadOnlyList<string> ReportPulls { get; init; } = [];
}
