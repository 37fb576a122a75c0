using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.LeaderElection;

/// <summary>The Lease of an election, and this candidate.</summary>
public sealed record LeaderElectionOptions : ElectionTimings
{
    /// <summary>The Lease; it is created where it is not there.</summary>
    public required NamespacedName Lease { get; init; }

    /// <summary>Who this process is; no two may be the same.</summary>
    public string Identity { get; init; } = $"{Environment.MachineName}_{Guid.NewGuid():N}";

    /// <summary>Told of each attempt that failed for another reason than that somebody else leads.</summary>
    public Action<Exception>? Failed { get; init; }
}
