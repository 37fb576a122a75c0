using System.Threading.RateLimiting;

namespace Peili.Operator.Cluster;

/// <summary>
/// Shares the write rate between three lanes: Nodes, NodeMirrorStatuses and the rest. Each lane has a fixed number of places in the
/// limiter's queue. So a label or a taint passes any backlog of other writes, and thousands of labels starve nothing.
/// </summary>
internal sealed class WriteBudget(RateLimiter limiter) : IDisposable
{
    /// <summary>If all lanes are busy, Nodes get eight writes in ten.</summary>
    private readonly SemaphoreSlim _nodes = new(8);
    private readonly SemaphoreSlim _statuses = new(1);
    private readonly SemaphoreSlim _others = new(1);

    /// <summary>Allows bursts of a tenth of a second.</summary>
    public static WriteBudget Of(int writesPerSecond)
    {
        var burst = (int)Math.Ceiling(writesPerSecond / 10.0);
        return new WriteBudget(new TokenBucketRateLimiter(new TokenBucketRateLimiterOptions
        {
            TokenLimit = burst,
            TokensPerPeriod = burst,
            ReplenishmentPeriod = TimeSpan.FromSeconds(burst) / writesPerSecond,
            QueueLimit = int.MaxValue,
            QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
        }));
    }

    /// <summary>Waits until one object of this kind may be written.</summary>
    public async Task AcquireAsync(string? kind, CancellationToken cancellationToken)
    {
        var lane = kind switch
        {
            "Node" => _nodes,
            "NodeMirrorStatus" => _statuses,
            _ => _others,
        };
        await lane.WaitAsync(cancellationToken);
        try
        {
            using var lease = await limiter.AcquireAsync(1, cancellationToken);
        }
        finally
        {
            lane.Release();
        }
    }

    public void Dispose()
    {
        limiter.Dispose();
        _nodes.Dispose();
        _statuses.Dispose();
        _others.Dispose();
    }
}
