using System.Net;
using Peili.Hosting;
using Peili.Kubernetes.LeaderElection;

namespace Peili.Operator.Common;

/// <summary>What <c>peili-operator run</c> was told, checked.</summary>
internal sealed record OperatorOptions
{
    public const int DefaultWritesPerSecond = 20;

    /// <summary>The namespace of the operator and of the agents.</summary>
    public required string Namespace { get; init; }

    /// <summary>The agents' image where a RegistryMirror names none.</summary>
    public required string AgentImage { get; init; }

    /// <summary>Who this replica is.</summary>
    public required string Identity { get; init; }

    /// <summary>The name of this replica's pod; null outside of one.</summary>
    public string? PodName { get; init; }

    /// <summary>Listener of the probes.</summary>
    public required IPEndPoint ProbeAddress { get; init; }

    /// <summary>Listener of the page, on loopback; null for none.</summary>
    public IPEndPoint? PageAddress { get; init; }

    /// <summary>Listener of the metrics; null for none.</summary>
    public IPEndPoint? MetricsAddress { get; init; }

    /// <summary>The key of an additional startup taint; null for none.</summary>
    public string? StartupTaint { get; init; }

    /// <summary>The rate of the controllers' writes to the API server.</summary>
    public int WritesPerSecond { get; init; } = DefaultWritesPerSecond;

    /// <summary>The timings of the leader election.</summary>
    public ElectionTimings Election { get; init; } = new();

    public required LogLevel LogLevel { get; init; }

    public LogFormat LogFormat { get; init; }
}
