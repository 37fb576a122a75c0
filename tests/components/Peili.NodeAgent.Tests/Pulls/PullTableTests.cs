using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class PullTableTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly CapturedLog _log = new();
    private readonly HealthWithoutCri _upstream;
    private readonly PullTable _pulls;

    public PullTableTests()
    {
        _upstream = new HealthWithoutCri(_time);
        _pulls = new PullTable(_upstream.Health, _time, _log.For<PullTable>());
    }

    public void Dispose()
    {
        _upstream.Dispose();
        _log.Dispose();
    }

    [Fact]
    public void Time_that_one_pull_lost_does_not_count_for_the_next_one_of_its_repository()
    {
        var first = Begin("app:1");
        var since = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromSeconds(5));
        first.AddDelay(since);
        first.EndRequest();

        var second = Begin("app:2");

        first.Measure(UpstreamCondition.Up).Delay.ShouldBe(TimeSpan.FromSeconds(5));
        second.Measure(UpstreamCondition.Up).Delay.ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public void Only_pulls_with_open_requests_share_upstream()
    {
        var (pull, other) = (Begin("one:1"), Begin("two:1"));
        _pulls.StateOf(pull).Pulls.ShouldBe(2);

        other.EndRequest();

        _pulls.StateOf(pull).Pulls.ShouldBe(1);
    }

    [Fact]
    public void A_slow_link_is_not_left_for_a_registry_that_has_not_responded()
    {
        _pulls.OtherZones.Adopt(TransferTiming.MaxDelay);

        _pulls.StateOf(Begin("app:1")).StaysInZone.ShouldBeFalse();
    }

    [Fact]
    public void Pull_of_a_loaded_name_does_not_count_on_its_registry()
    {
        var entry = new LoadEntry { Name = "registry.test/app:1", Digest = $"sha256:{1:x64}", Resolves = true };
        var names = new NamesWithoutRegistry();
        names.Set([LoadedImage.Parse(entry).ToName()]);
        var pulls = new PullTable(_upstream.Health, _time, _log.For<PullTable>(), names);

        UpstreamOf("registry.test/app:1").ShouldBe(UpstreamCondition.Down);
        UpstreamOf("registry.test/app:2").ShouldBe(UpstreamCondition.Unknown);

        UpstreamCondition UpstreamOf(string name)
        {
            pulls.Begin(ContentRequest.Parse(name)!, isRetry: false);
            return pulls.StateOf(pulls.Of(ContentRequest.Parse($"registry.test/app@sha256:{2:x64}")!)).Upstream;
        }
    }

    [Fact]
    public void A_pull_is_logged_once_with_its_sources_and_reasons()
    {
        var pull = Begin("app:1");
        var since = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromSeconds(3));
        pull.AddWait(since);
        pull.AddBytes(TransferSource.Peer, 100);
        pull.AddBytes(TransferSource.Relay, 20);
        pull.AddBytes(TransferSource.None, 3);
        pull.AddFallback(UpstreamReason.NotInCluster);
        _pulls.List().ShouldHaveSingleItem().IsRunning.ShouldBeTrue();
        pull.EndRequest();

        Finish();
        Finish();

        _log.AtLeast(LogLevel.Information).ShouldHaveSingleItem().ShouldBe(
            "Pull of registry.test/app:1 took 3.0 s: 100 bytes from peers, 20 relayed, 3 from upstream (blobs: NotInCluster: 1). "
            + "Waited 3.0 s for other nodes' downloads, lost 0.0 s to peers");
        _pulls.List().ShouldHaveSingleItem().IsRunning.ShouldBeFalse();
    }

    [Fact]
    public void A_resolution_without_a_download_leaves_no_record()
    {
        _pulls.Begin(ContentRequest.Parse("registry.test/app:1")!, isRetry: false);

        Finish();

        _pulls.List().ShouldBeEmpty();
        _log.AtLeast(LogLevel.Information).ShouldBeEmpty();
    }

    [Fact]
    public void Running_and_finished_pulls_are_bounded()
    {
        var running = Begin("running:1");
        for (var image = 0; image < 2 * PullTable.MaxRunning; image++)
        {
            Begin($"image-{image}:1").EndRequest();
        }

        Finish();

        _log.AtLeast(LogLevel.Information).Count.ShouldBe(PullTable.MaxRunning - 1);
        _pulls.List().Count.ShouldBe(PullTable.MaxFinished);
        _pulls.Of(ContentRequest.Parse("registry.test/running:1")!).ShouldBeSameAs(running);
    }

    private Pull Begin(string image)
    {
        var name = ContentRequest.Parse($"registry.test/{image}")!;
        _pulls.Begin(name, isRetry: false);
        var pull = _pulls.Of(name);
        pull.BeginRequest(isDownload: true);
        return pull;
    }

    private void Finish()
    {
        _time.Advance(TransferTiming.Attempt);
        _pulls.FinishIdle();
    }
}
