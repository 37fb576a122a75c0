using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Fetching;

namespace Peili.NodeAgent.Tests.Transfers;

public sealed class StreamCountTests
{
    private const double StreamRate = 1e7;

    /// <summary>The link carries a number of streams at their full rate. The counts are those after each sample.</summary>
    [Theory]
    [InlineData(1.1, new[] { 1 })]
    [InlineData(2, new[] { 4, 2, 4, 2 })]
    [InlineData(3.7, new[] { 4, 8, 4, 8 })]
    [InlineData(100, new[] { 4, 8, 8, 8 })]
    public void Streams_double_while_that_adds_speed_and_more_are_tried_again_later(double capacity, int[] expected)
    {
        var (count, elapsed, bytes) = (new StreamCount(StreamRate), TimeSpan.Zero, 0L);
        List<int> counts = [];
        while (counts.Count < expected.Length && elapsed < TimeSpan.FromMinutes(1))
        {
            elapsed += TransferTiming.RebalanceInterval;
            bytes += (long)(Math.Min(count.Value, capacity) * StreamRate * TransferTiming.RebalanceInterval.TotalSeconds);
            if (count.Measure(elapsed, bytes, isStarting: false, hasUnusedHolder: false))
            {
                counts.Add(count.Value);
            }
        }

        counts.ShouldBe(expected);
    }
}
