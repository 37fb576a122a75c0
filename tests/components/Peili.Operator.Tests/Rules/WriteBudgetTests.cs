using System.Threading.RateLimiting;
using Peili.Operator.Cluster;

namespace Peili.Operator.Tests.Rules;

public sealed class WriteBudgetTests
{
    [Theory]
    [InlineData("NodeMirrorStatus", "Node", 2)]
    [InlineData("Pod", "Node", 2)]
    [InlineData("NodeMirrorStatus", "DaemonSet", 2)]
    [InlineData("Node", "DaemonSet", 9)]
    public async Task A_write_passes_the_backlog_of_another_lane(string backlog, string kind, int placeInQueue)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var limiter = new ConcurrencyLimiter(new ConcurrencyLimiterOptions { PermitLimit = 1, QueueLimit = int.MaxValue });
        using var budget = new WriteBudget(limiter);
        Task[] writes;

        using (limiter.AttemptAcquire())
        {
            writes = [.. Enumerable.Repeat(backlog, 100).Append(kind).Select(each => budget.AcquireAsync(each, cancellation))];
            limiter.GetStatistics()!.CurrentQueuedCount.ShouldBe(placeInQueue);
        }

        await Task.WhenAll(writes);
        limiter.GetStatistics()!.TotalSuccessfulLeases.ShouldBe(writes.Length + 1);
    }
}
