using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class UpstreamRatesTests
{
    private const string Registry = "registry.test";

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromMilliseconds(500);

    private readonly UpstreamRates _rates = new();

    [Fact]
    public void A_sustained_download_measures_the_rate()
    {
        Run(heartbeats: 8, bytes: 500_000, isDownloading: true);

        _rates.Of(Registry).ShouldBe(1e6, tolerance: 1);
    }

    [Fact]
    public void The_idle_time_after_a_short_download_is_not_measured()
    {
        Run(heartbeats: 1, bytes: 2_000_000, isDownloading: true);
        Run(heartbeats: 20, bytes: 0, isDownloading: false);

        _rates.Of(Registry).ShouldBe(0);
    }

    [Fact]
    public void Small_blobs_do_not_lower_the_rate()
    {
        Run(heartbeats: 1, bytes: 10_000_000, isDownloading: false);
        Run(heartbeats: 60, bytes: 100_000, isDownloading: false);

        _rates.Of(Registry).ShouldBe(2e7, tolerance: 1);
    }

    private void Run(int heartbeats, long bytes, bool isDownloading)
    {
        for (var heartbeat = 0; heartbeat < heartbeats; heartbeat++)
        {
            _rates.AddDirect(Registry, bytes);
            _rates.Settle(s_heartbeat, isDownloading);
        }
    }
}
