using System.Threading.RateLimiting;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>
/// Decides whether a request may cause a probe, so that no process on the node can make containerd connect where it likes.
/// </summary>
internal sealed class ProbePermits(KnownRegistries known) : IDisposable
{
    /// <summary>kubelet starts 5 pulls a second, in bursts of 10, and each needs two probes at most.</summary>
    public const int Burst = 50;

    private readonly TokenBucketRateLimiter _referrals = new(new TokenBucketRateLimiterOptions
    {
        TokenLimit = Burst,
        TokensPerPeriod = 1,
        ReplenishmentPeriod = TimeSpan.FromMilliseconds(100),
        AutoReplenishment = false,
    });

    /// <summary>Returns true if a request for something that the cluster holds may cause a probe.</summary>
    public bool TryAcquire(string registry, Holding holding, PullStage stage)
    {
        if (stage != PullStage.Referral)
        {
            return holding == Holding.Named || known.Contains(registry);
        }

        if (holding != Holding.Named)
        {
            return false;
        }

        _referrals.TryReplenish();
        using var lease = _referrals.AttemptAcquire();
        return lease.IsAcquired;
    }

    public void Dispose() => _referrals.Dispose();
}
