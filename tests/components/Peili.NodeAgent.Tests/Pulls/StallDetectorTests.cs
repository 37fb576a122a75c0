using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class StallDetectorTests
{
    private const int Downloads = 3;
    private const int MaxSeconds = 60;

    private readonly FakeTimeProvider _time = new();
    private readonly StallDetector _stalls;
    private readonly DownloadProgress _download;

    public StallDetectorTests() => (_stalls, _download) = (new StallDetector(_time), new DownloadProgress(0, _time.GetTimestamp()));

    [Theory]
    [InlineData(0, 8)]
    [InlineData(2_000, 8)]
    [InlineData(20_000_000, 8)]
    [InlineData(250_000, 24)]
    [InlineData(60_000, MaxSeconds)]
    public void Only_as_many_bytes_as_containerd_can_hold_back_show_that_a_download_is_alive(long socketRate, int stalledAfter) =>
        SecondsUntilStall(mayBeQueued: false, _ => _stalls.AddSocketBytes(socketRate, Downloads)).ShouldBe(stalledAfter);

    [Theory]
    [InlineData(false, 8)]
    [InlineData(true, MaxSeconds)]
    public void A_download_that_others_overtake_has_stalled_unless_it_may_be_queued(bool mayBeQueued, int stalledAfter)
    {
        var other = new DownloadProgress(0, _time.GetTimestamp());

        SecondsUntilStall(mayBeQueued, second => _stalls.AddLength(other, second * 10L * TransferLimits.IngestStep, [_download, other]))
            .ShouldBe(stalledAfter);
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(20, 28)]
    public void A_download_in_pieces_stalls_only_after_the_pieces_from_other_nodes_have_stopped(int relayedSeconds, int stalledAfter)
    {
        PullState PullAt(int second) =>
            new(UpstreamCondition.Up) { SinceProgress = TimeSpan.FromSeconds(Math.Max(0, second - relayedSeconds)) };

        SecondsUntilStall(mayBeQueued: true, _ => { }, PullAt).ShouldBe(stalledAfter);
    }

    private int SecondsUntilStall(bool mayBeQueued, Action<int> eachSecond, Func<int, PullState>? pullAt = null)
    {
        var second = 0;
        while (second < MaxSeconds && !_stalls.IsStalled(_download, Downloads, mayBeQueued, pullAt?.Invoke(second)))
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            eachSecond(++second);
        }

        return second;
    }
}
