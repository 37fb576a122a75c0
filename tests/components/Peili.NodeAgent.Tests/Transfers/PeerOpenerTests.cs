using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Transfers;

/// <summary>Fault injection: holders on bare sockets that are silent, refuse, or do not have it after all.</summary>
public sealed class PeerOpenerTests : IDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly TestBlob _blob = TestBlob.Random(1000);
    private readonly FakeTimeProvider _time = new();
    private readonly PeerClient _client = new();
    private readonly FixedLocator _locator = new();
    private readonly AgentMeters _meters = new();
    private readonly TransferStatistics _statistics;
    private readonly PeerHealth _health;
    private readonly PeerOpener _opener;

    public PeerOpenerTests()
    {
        _statistics = new TransferStatistics(_time, _meters);
        _health = new PeerHealth(_locator, _time, NullLogger<PeerHealth>.Instance);
        var slow = new SlowParents(_time, NullLogger<SlowParents>.Instance);
        _opener = new PeerOpener(_client, _locator, _health, slow, _statistics, _time, NullLogger<PeerOpener>.Instance);
    }

    public void Dispose()
    {
        _client.Dispose();
        _meters.Dispose();
    }

    [Fact]
    public async Task A_silent_holder_costs_a_hedge_and_is_avoided_once_it_stays_silent()
    {
        await using var silent = FakePeer.Silent();
        await using var second = FakePeer.Holding(_blob);

        var opening = OpenAsync(silent.Peer, second.Peer);
        await Eventually.IsTrueAsync(() => silent.Requests.Count == 1, "the first one is asked");
        second.Requests.ShouldBeEmpty();
        _time.Advance(TransferTiming.HedgeDelay);

        (await opening).ShouldBe(second.Peer);
        _statistics.Hedges.ShouldBe(1);
        _locator.IsAvoided(silent.Peer).ShouldBeFalse();
        _time.Advance(s_timeout);
        await Eventually.IsTrueAsync(() => _locator.IsAvoided(silent.Peer), "the silent one is avoided");
        _locator.IsAvoided(second.Peer).ShouldBeFalse();
    }

    [Fact]
    public async Task A_holder_in_another_zone_is_not_asked_while_a_near_one_is_only_a_little_late()
    {
        var answer = new TaskCompletionSource();
        await using var near = FakePeer.Holding(_blob, async exchange =>
        {
            await answer.Task;
            await exchange.SendBlobAsync(_blob);
        });
        await using var far = FakePeer.Holding(_blob);
        _locator.Remote.Add(far.Peer);

        var opening = OpenAsync(near.Peer, far.Peer);
        await Eventually.IsTrueAsync(() => near.Requests.Count == 1, "the near one is asked");
        _time.Advance(TransferTiming.Tick);
        answer.SetResult();

        (await opening).ShouldBe(near.Peer);
        _statistics.Hedges.ShouldBe(0);
    }

    [Fact]
    public async Task A_holder_that_is_only_slower_than_the_hedge_is_not_avoided()
    {
        var answer = new TaskCompletionSource();
        var dropped = new TaskCompletionSource();
        await using var slow = FakePeer.Holding(_blob, async exchange =>
        {
            await answer.Task;
            await exchange.SendHeadAsync(200, ("Content-Length", "1000000000"));
            try
            {
                while (true)
                {
                    await exchange.SendAsync(_blob.Bytes);
                }
            }
            catch (SocketException)
            {
                dropped.SetResult();
                throw;
            }
        });
        await using var second = FakePeer.Holding(_blob);
        var opening = OpenAsync(slow.Peer, second.Peer);
        await Eventually.IsTrueAsync(() => slow.Requests.Count == 1, "the first one is asked");
        _time.Advance(TransferTiming.HedgeDelay);
        (await opening).ShouldBe(second.Peer);

        answer.SetResult();
        await dropped.Task.WaitAsync(s_bound, TestContext.Current.CancellationToken);

        _time.Advance(s_timeout * 2);
        _locator.IsAvoided(slow.Peer).ShouldBeFalse();
    }

    [Fact]
    public async Task A_holder_that_refuses_or_fails_is_avoided_and_the_next_one_asked_at_once()
    {
        var refusing = FixedLocator.PeerAt(await FakePeer.RefusingAsync());
        await using var failing = FakePeer.Holding(_blob, exchange => exchange.SendEmptyAsync(500));
        await using var resetting = FakePeer.Holding(_blob, exchange =>
        {
            exchange.Reset();
            return Task.CompletedTask;
        });
        await using var good = FakePeer.Holding(_blob);

        (await OpenAsync(refusing, failing.Peer, resetting.Peer, good.Peer)).ShouldBe(good.Peer);

        _locator.IsAvoided(refusing).ShouldBeTrue();
        _locator.IsAvoided(failing.Peer).ShouldBeTrue();
        _locator.IsAvoided(resetting.Peer).ShouldBeTrue();
    }

    [Fact]
    public async Task A_holder_that_lost_it_meanwhile_is_passed_over_and_not_avoided()
    {
        await using var former = FakePeer.Holding(_blob, exchange => exchange.SendEmptyAsync(404));
        await using var good = FakePeer.Holding(_blob);

        (await OpenAsync(former.Peer, good.Peer)).ShouldBe(good.Peer);

        _locator.IsAvoided(former.Peer).ShouldBeFalse();
    }

    [Theory]
    [InlineData(416, "bytes */400")]
    [InlineData(206, "bytes 500-699/700")]
    public async Task A_holder_that_lost_the_end_of_a_blob_is_avoided_for_it_and_the_next_one_asked(int status, string contentRange)
    {
        await using var truncated = FakePeer.Holding(_blob, async exchange =>
        {
            await exchange.SendHeadAsync(status, ("Content-Length", status == 206 ? "200" : "0"), ("Content-Range", contentRange));
            await exchange.SendAsync(new byte[status == 206 ? 200 : 0]);
        });
        await using var whole = FakePeer.Holding(_blob);

        var request = Request() with { Range = new ByteRange(500, null), Total = _blob.Length };
        var opening = await _opener.OpenAsync(request, [truncated.Peer, whole.Peer], TestContext.Current.CancellationToken);

        using var body = opening.Body.ShouldNotBeNull();
        body.Answer.Peer.ShouldBe(whole.Peer);
        _health.SentWrong(truncated.Peer, _blob.Digest).ShouldBeTrue();
    }

    [Fact]
    public async Task A_range_past_the_end_of_a_blob_is_the_client_s_fault()
    {
        await using var holder = FakePeer.Holding(_blob, exchange => exchange.SendEmptyAsync(416, ("Content-Range", $"bytes */{_blob.Length}")));

        var request = Request() with { Range = new ByteRange(_blob.Length, null), Total = _blob.Length };
        var opening = await _opener.OpenAsync(request, [holder.Peer], TestContext.Current.CancellationToken);

        opening.UnsatisfiableLength.ShouldBe(_blob.Length);
        _health.SentWrong(holder.Peer, _blob.Digest).ShouldBeFalse();
    }

    [Fact]
    public async Task A_holder_that_answers_a_tag_without_its_digest_is_passed_over()
    {
        await using var nameless = FakePeer.Holding(_blob, exchange => exchange.SendEmptyAsync(200));
        await using var good = FakePeer.Holding(_blob);
        RegistryPath.TryParse("/v2/team/app/manifests/1", out var path, out _).ShouldBeTrue();

        var request = Request() with { Content = new ContentRequest(path, "registry.test") };
        var opening = await _opener.OpenAsync(request, [nameless.Peer, good.Peer], TestContext.Current.CancellationToken);

        using var body = opening.Body.ShouldNotBeNull();
        body.Answer.Peer.ShouldBe(good.Peer);
        body.Answer.Digest.ShouldBe(_blob.Digest);
    }

    [Fact]
    public async Task When_every_holder_is_silent_the_wait_ends_and_all_are_avoided()
    {
        await using var first = FakePeer.Silent();
        await using var second = FakePeer.Silent();

        var opening = OpenAsync(first.Peer, second.Peer);
        await Eventually.IsTrueAsync(() => first.Requests.Count == 1, "the first one is asked");
        _time.Advance(TransferTiming.HedgeDelay);
        await Eventually.IsTrueAsync(() => second.Requests.Count == 1, "the second one is asked");
        opening.IsCompleted.ShouldBeFalse();
        _time.Advance(s_timeout);

        (await opening.WaitAsync(s_bound, TestContext.Current.CancellationToken)).ShouldBeNull();

        _locator.IsAvoided(first.Peer).ShouldBeTrue();
        _locator.IsAvoided(second.Peer).ShouldBeTrue();
    }

    [Fact]
    public async Task A_client_that_leaves_ends_the_wait_and_no_holder_is_blamed()
    {
        await using var silent = FakePeer.Silent();
        using var left = new CancellationTokenSource();
        var opening = _opener.OpenAsync(Request(), [silent.Peer], left.Token);
        await Eventually.IsTrueAsync(() => silent.Requests.Count > 0, "it is asked");
        await left.CancelAsync();

        (await opening.AsTask().WaitAsync(s_bound, TestContext.Current.CancellationToken)).Body.ShouldBeNull();
        _time.Advance(s_timeout * 2);
        _locator.IsAvoided(silent.Peer).ShouldBeFalse();
    }

    private PeerRequest Request()
    {
        RegistryPath.TryParse(_blob.Path.Split('?')[0], out var path, out _).ShouldBeTrue();
        return new PeerRequest(HttpMethod.Get, new ContentRequest(path, "registry.test"), s_timeout);
    }

    private async Task<Peer?> OpenAsync(params Peer[] holders)
    {
        var opening = await _opener.OpenAsync(Request(), holders, TestContext.Current.CancellationToken);
        using var body = opening.Body;
        return body?.Answer.Peer;
    }
}
