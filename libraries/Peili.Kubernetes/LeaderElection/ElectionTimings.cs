namespace Peili.Kubernetes.LeaderElection;

/// <summary>The timings of a leader election. The defaults are those of client-go.</summary>
public record ElectionTimings
{
    /// <summary>How long after the last renewal that they saw others leave the Lease alone.</summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long a leader goes on without a renewal.</summary>
    public TimeSpan RenewDeadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long between two attempts to take or to renew it.</summary>
    public TimeSpan RetryPeriod { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>True if LeaseDuration > RenewDeadline > 1.2 x RetryPeriod > 0.</summary>
    public bool IsValid => RetryPeriod > TimeSpan.Zero && RenewDeadline > RetryPeriod * 1.2 && LeaseDuration > RenewDeadline;
}
