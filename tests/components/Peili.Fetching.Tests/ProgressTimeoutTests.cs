using Peili.Containerd.Configuration;

namespace Peili.Fetching.Tests;

/// <summary>containerd 1.7.0 to 1.7.9 cancel a pull after one minute without a byte, and later releases after five.</summary>
public sealed class ProgressTimeoutTests
{
    /// <summary>The origin stays alive, but needs 65 s for the next mebibyte of its ingest.</summary>
    private const double Trickle = 16_000;

    private static readonly TestImage s_image = TestImage.Of(1, 20_000_000);

    [Theory]
    [InlineData(9, false, true)]
    [InlineData(9, true, true)]
    [InlineData(10, false, false)]
    [InlineData(10, true, false)]
    public Task A_child_leaves_a_trickling_origin_only_if_containerd_would_cancel(int patch, bool hasBegun, bool leaves) =>
        new VirtualCluster { NodeCount = 2, Release = new ReleaseNumber(1, 7, patch) }.RunAsync(async cluster =>
        {
            var (origin, child) = (cluster.Nodes[0], cluster.Nodes[1]);
            var uplink = cluster.Registry.Uplink;
            var usualRate = uplink.Rate;
            uplink.Rate = hasBegun ? usualRate : Trickle;
            var first = origin.PullAsync(s_image);
            await cluster.WaitAsync(seconds: 0.2);
            var second = child.PullAsync(s_image);
            if (hasBegun)
            {
                await child.WaitForHalfAsync(s_image.Layers[0]);
                uplink.Rate = Trickle;
            }

            await cluster.WaitAsync(seconds: 59);

            (child.Containerd.UpstreamBytes > 0).ShouldBe(leaves);
            uplink.Rate = usualRate;
            (await Task.WhenAll(first, second)).SelectMany(pull => pull.Errors).ShouldBeEmpty();
        });
}
