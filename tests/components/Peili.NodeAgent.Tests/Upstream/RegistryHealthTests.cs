using System.Net;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd.Cri;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>With a registry on a bare socket and the agent's own requests. Peili.Pulls.Tests has those of containerd.</summary>
public sealed class RegistryHealthTests : IAsyncDisposable
{
    private readonly SettableClock _time = new();
    private readonly List<HealthWithoutCri> _agents = [];
    private readonly FakePeer _upstream;
    private readonly KnownRegistries _known;
    private readonly RegistryHealth _probe;
    private Func<FakeExchange, Task> _behaviour = exchange => exchange.SendEmptyAsync(200);

    public RegistryHealthTests()
    {
        _upstream = new FakePeer(exchange => Volatile.Read(ref _behaviour)(exchange));
        _agents.Add(new HealthWithoutCri(_time));
        (_known, _probe) = (_agents[0].Known, _agents[0].Health);
    }

    private string Registry => $"{_upstream.Address}";

    private List<FakeRequest> ForTag => [.. _upstream.Requests.Where(request => request.Target == $"{Tag}")];

    private static RegistryPath Tag { get; } = Parse("/v2/team/app/manifests/1");

    private static RegistryPath OtherTag { get; } = Parse("/v2/team/other/manifests/1");

    public async ValueTask DisposeAsync()
    {
        _agents.ForEach(agent => agent.Dispose());
        await _upstream.DisposeAsync();
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(301, true)]
    [InlineData(401, true)]
    [InlineData(403, true)]
    [InlineData(404, true)]
    [InlineData(429, false)]
    [InlineData(500, false)]
    [InlineData(502, false)]
    [InlineData(503, false)]
    public async Task A_refusal_is_an_answer_and_an_overload_is_none(int status, bool isUp)
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(status));

        (await AskAsync(Tag)).ShouldBe(isUp);
        ForTag.Select(request => request.Method).ShouldBe(["HEAD"]);
        (await AskAsync(null)).ShouldBe(isUp);
    }

    [Theory]
    [InlineData(200, 200, true)]
    [InlineData(200, 401, true)]
    [InlineData(200, 429, false)]
    [InlineData(403, 200, true)]
    [InlineData(503, 200, false)]
    public async Task A_failure_behind_the_token_is_an_outage(int tokenStatus, int manifestStatus, bool isUp)
    {
        Volatile.Write(ref _behaviour, async exchange =>
        {
            if (exchange.Request.Target.StartsWith("/token", StringComparison.Ordinal))
            {
                await exchange.SendHeadAsync(tokenStatus, ("Content-Length", "13"));
                await exchange.SendAsync("""{"token":"t"}"""u8.ToArray());
                return;
            }

            await (exchange.Request.Authorization is not null ? exchange.SendEmptyAsync(manifestStatus)
                : exchange.SendEmptyAsync(401, ("WWW-Authenticate", $"Bearer realm=\"http://{Registry}/token\"")));
        });

        (await AskAsync(Tag)).ShouldBe(isUp);
    }

    /// <summary>A filter answers everything with a page. A proxy in front of a registry may refuse one image with a page.</summary>
    [Theory]
    [InlineData(200, true, false)]
    [InlineData(403, true, false)]
    [InlineData(404, true, false)]
    [InlineData(403, false, true)]
    [InlineData(401, true, true)]
    public async Task A_web_page_in_place_of_the_registry_is_an_outage(int status, bool isBasePage, bool isUp)
    {
        Volatile.Write(ref _behaviour, exchange => exchange.Request.IsProbe && !isBasePage
            ? exchange.SendEmptyAsync(200)
            : exchange.SendEmptyAsync(status, ("Content-Type", "text/html; charset=utf-8")));

        (await AskAsync(Tag)).ShouldBe(isUp);
    }

    [Fact]
    public async Task Neither_a_password_nor_the_credentials_of_hosts_toml_are_sent_over_plain_HTTP()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(401, ("WWW-Authenticate", "Basic realm=\"r\"")));
        using var hosts = new TestDirectory();
        var url = $"\"http://{Registry}\"";
        var probe = CreateProbe(hosts, $"server = {url}\n[host.{url}]\n[host.{url}.header]\nAuthorization = \"Basic eDp5\"\n");

        var answer = await probe.AskAsync(
            new ProbeRequest("reg.test", Tag) { Credentials = PullCredentials.Of("owner", "word") }, () => { });

        answer.ShouldNotBeNull().IsOutage.ShouldBeFalse();
        answer.RevokesGrant.ShouldBeFalse();
        _upstream.Requests.ShouldHaveSingleItem().Authorization.ShouldBeNull();
    }

    [Fact]
    public async Task A_rewrite_of_k3s_applies_to_the_probe()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(
            exchange.Request.Target.StartsWith("/v2/cache/app/", StringComparison.Ordinal) ? 200 : 404));
        using var hosts = new TestDirectory();
        var mirror = $"host.\"http://{_upstream.Address}\"";
        var server = $"server = \"http://{await FakePeer.RefusingAsync()}\"";
        var probe = CreateProbe(hosts, $"{server}\n[{mirror}]\n[{mirror}.rewrite]\n\"^team/(.*)\" = \"cache/$1\"\n");

        (await probe.IsUpAsync("reg.test", Tag, TestContext.Current.CancellationToken)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_failed_registry_is_probed_with_backoff_and_its_recovery_is_reported_without_a_pull()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(429));
        (await AskAsync(Tag)).ShouldBeFalse();
        _probe.Snapshot().ShouldHaveSingleItem().Reason.ShouldBe("RateLimited");
        var start = _time.GetUtcNow();

        await AdvanceUntilAsync(() => ForTag.Count == 6);
        (_time.GetUtcNow() - start).TotalSeconds.ShouldBeGreaterThanOrEqualTo(1 + 2 + 4 + 8 + 16);
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(200));
        await AdvanceUntilAsync(() => !_probe.Read(Registry).IsDown);

        _probe.Snapshot().ShouldHaveSingleItem().IsUp.ShouldBeTrue();
    }

    [Fact]
    public async Task The_outage_of_a_registry_that_nothing_uses_is_forgotten()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(503));
        (await AskAsync(Tag)).ShouldBeFalse();

        await AdvanceUntilAsync(() => _probe.Snapshot().Count == 0, TimeSpan.FromSeconds(10));

        _probe.Read(Registry).IsDown.ShouldBeFalse();
    }

    /// <summary>With a mirror in front, whose file names the registry as the last host. Neither has worked before.</summary>
    [Theory]
    [InlineData(404, 200, true)]
    [InlineData(404, 404, true)]
    [InlineData(404, 503, false)]
    [InlineData(401, 503, true)]
    [InlineData(412, 503, true)]
    [InlineData(200, 503, true)]
    [InlineData(503, 404, true)]
    public async Task A_mirror_that_lacks_an_image_does_not_speak_for_the_registry(int mirror, int registry, bool isUp)
    {
        await using var cache = new FakePeer(exchange => exchange.SendEmptyAsync(mirror));
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(registry));
        using var hosts = new TestDirectory();
        var probe = CreateProbe(hosts, $"server = \"http://{_upstream.Address}\"\n[host.\"http://{cache.Address}\"]\n");

        (await probe.IsUpAsync("reg.test", Tag, TestContext.Current.CancellationToken)).ShouldBe(isUp);
    }

    /// <summary>containerd has the certificate; the agent has not, and must not take the registry for away.</summary>
    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    [Tier(Tier.E2E)]
    public async Task A_registry_that_wants_a_client_certificate_is_there(string version)
    {
        using var folder = new TestDirectory();
        using var authority = new CertificateAuthority();
        var (certificate, key) = authority.Issue(identity: null, address: IPAddress.Loopback);
        var address = FreePort.Find();
        using var server = Command.Start(
            "openssl", ["s_server", "-accept", $"{address}", "-cert", folder.Write("cert.pem", certificate), "-key", folder.Write("key.pem", key), "-Verify", "1", "-verify_return_error", "-www", version]);
        try
        {
            while (await server.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken) is { } line && line != "ACCEPT")
            {
            }

            var probe = CreateProbe(folder, $"server = \"https://{address}\"\n");

            (await probe.IsUpAsync("reg.test", Tag, TestContext.Current.CancellationToken)).ShouldBeTrue();
        }
        finally
        {
            server.Kill();
        }
    }

    [Theory]
    [InlineData(-60)]
    [InlineData(60)]
    public async Task Somebody_sets_the_clock_and_its_death_is_noticed_as_soon(int minutes)
    {
        (await AskAsync(null)).ShouldBeTrue();
        _time.Offset = TimeSpan.FromMinutes(minutes);
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(503));
        (await IsDownForLayersAsync()).ShouldBeFalse();

        _time.Advance(TimeSpan.FromSeconds(6));
        (await IsDownForLayersAsync()).ShouldBeTrue();

        async Task<bool> IsDownForLayersAsync() => await _probe.ProbeAsync(
            new ProbeRequest(Registry, null), ProbeReuse.AnyRequest, ProbeWait.Full, CancellationToken.None) is { IsOutage: true };
    }

    /// <summary>A proxy project whose own upstream is down, in a registry that works.</summary>
    [Theory]
    [InlineData(429)]
    [InlineData(502)]
    public async Task Failure_for_one_image_applies_to_that_image_only(int status)
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(exchange.Request.Target.StartsWith($"{Tag}", StringComparison.Ordinal) ? status : 401));

        (await AskAsync(Tag)).ShouldBeFalse();
        (await AskAsync(OtherTag)).ShouldBeTrue();
        (await AskAsync(Tag)).ShouldBeFalse();
        (await AskAsync(null)).ShouldBeTrue();
    }

    /// <summary>A rate limit hits some requests, not others.</summary>
    [Fact]
    public async Task Registry_whose_base_fails_is_still_asked_for_an_image()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(exchange.Request.IsProbe ? 429 : 401));

        (await AskAsync(null)).ShouldBeFalse();
        (await AskAsync(Tag)).ShouldBeTrue();
    }

    /// <summary>A pull-through cache in front of a registry that a firewall blocks. The agent's clock stands still, so that it would wait forever.</summary>
    [Fact]
    public async Task Answer_of_a_mirror_does_not_wait_for_a_silent_registry()
    {
        await using var cache = new FakePeer(exchange => exchange.SendEmptyAsync(200));
        Volatile.Write(ref _behaviour, exchange => exchange.HangAsync());
        using var hosts = new TestDirectory();
        var probe = CreateProbe(hosts, $"server = \"http://{_upstream.Address}\"\n[host.\"http://{cache.Address}\"]\n");

        (await probe.IsUpAsync("reg.test", Tag, TestContext.Current.CancellationToken)
            .WaitAsync(FaultScenario.Bounded, TestContext.Current.CancellationToken)).ShouldBeTrue();
    }

    /// <summary>What was known an hour ago decides nothing: the first pull after it gets the registry's word.</summary>
    [Theory]
    [InlineData(200)]
    [InlineData(503)]
    public async Task After_an_hour_without_questions_the_registry_is_asked_anew(int before)
    {
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(before));
        (await AskAsync(Tag)).ShouldBe(before == 200);
        _time.Advance(TimeSpan.FromHours(1));
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(200));

        (await AskAsync(Tag)).ShouldBeTrue();
        ForTag.Count.ShouldBeGreaterThanOrEqualTo(2);
    }

    [Fact]
    public async Task What_goes_down_and_comes_back_is_noticed_by_the_next_question()
    {
        (await AskAsync(Tag)).ShouldBeTrue();
        _time.Advance(TimeSpan.FromSeconds(2));
        Volatile.Write(ref _behaviour, exchange =>
        {
            exchange.Reset();
            return Task.CompletedTask;
        });
        (await _probe.IsUpAsync(Registry, Tag, TestContext.Current.CancellationToken)).ShouldBeFalse();
        _probe.Read(Registry).Outage.ShouldNotBeNull().Failure.Outcome.ShouldBe(HostOutcome.Unreachable);
        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(200));
        _time.Advance(TimeSpan.FromSeconds(2));
        (await AskAsync(Tag)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_silent_registry_is_waited_for_thirty_seconds_and_the_next_time_one()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.HangAsync());

        (await WaitAsync()).ShouldBeInRange(28.9, 59);
        _probe.Read(Registry).Outage.ShouldNotBeNull().Failure.Outcome.ShouldBe(HostOutcome.Timeout);

        // The pod has other images.
        var next = AskAsync(OtherTag);
        _time.Advance(TimeSpan.FromSeconds(1));
        (await next.WaitAsync(FaultScenario.Bounded, TestContext.Current.CancellationToken)).ShouldBeFalse();
    }

    [Fact]
    public async Task Silence_of_a_few_seconds_keeps_transfers_with_their_holders_but_is_no_outage()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.HangAsync());
        var question = ProbeAsync(PullCredentials.None, ProbeWait.UntilSilent);

        await AdvanceUntilAsync(() => question.IsCompleted, TimeSpan.FromMilliseconds(20));

        (await question).ShouldBeNull();
        _probe.Read(Registry).ShouldBe(new RegistryCondition(IsUp: false, IsDown: true, Outage: null));
    }

    /// <summary>A cache that asks a slow registry first.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_registry_that_is_there_gets_thirty_seconds_for_a_tag(bool afterFailure)
    {
        if (afterFailure)
        {
            Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(exchange.Request.Target == $"{OtherTag}" ? 502 : 404));
            (await AskAsync(OtherTag)).ShouldBeFalse();
            await Eventually.IsTrueAsync(() => _upstream.Requests.Count == 2, "the scope of the outage is checked");
        }

        var answers = new TaskCompletionSource();
        Volatile.Write(ref _behaviour, async exchange =>
        {
            await (exchange.Request.IsProbe ? Task.CompletedTask : answers.Task.WaitAsync(FaultScenario.Bounded));
            await exchange.SendEmptyAsync(200);
        });
        var question = AskAsync(Tag);
        await Eventually.IsTrueAsync(() => ForTag.Count == 1, "it is asked for the tag");
        _time.Advance(TimeSpan.FromSeconds(1));
        if (!afterFailure)
        {
            // After the failure, its answer for the other image has already shown that.
            await Eventually.IsTrueAsync(() => _upstream.Probes == 1, "it is asked whether it is there");
        }

        _time.Advance(TimeSpan.FromSeconds(1));
        await Task.Delay(500, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(25));

        question.IsCompleted.ShouldBeFalse();
        answers.SetResult();
        (await question).ShouldBeTrue();
    }

    [Fact]
    public async Task A_transfer_learns_without_waiting_whether_a_registry_answers()
    {
        _known.Add(Registry);
        _probe.Read(Registry, mayRefresh: true).IsUp.ShouldBeFalse();
        await Eventually.IsTrueAsync(() => _probe.Read(Registry, mayRefresh: true).IsUp, "it is up");
        _upstream.Probes.ShouldBe(1);

        Volatile.Write(ref _behaviour, exchange => exchange.SendEmptyAsync(503));
        _time.Advance(TimeSpan.FromSeconds(11));
        _probe.Read(Registry, mayRefresh: true).IsUp.ShouldBeTrue();
        await Eventually.IsTrueAsync(() => !_probe.Read(Registry, mayRefresh: true).IsUp, "it is down");
    }

    /// <summary>A transfer asks at every read.</summary>
    [Fact]
    public async Task Transfer_reads_hosts_toml_once_while_a_silent_registry_is_probed()
    {
        Volatile.Write(ref _behaviour, exchange => exchange.HangAsync());
        using var hosts = new TestDirectory();
        var probe = CreateProbe(hosts, $"server = \"http://{_upstream.Address}\"\n", "reg.test");
        var reads = 0;
        var isMarked = new TaskCompletionSource();
        using var watcher = new FileSystemWatcher(hosts.PathOf("reg.test")) { NotifyFilter = NotifyFilters.LastAccess | NotifyFilters.FileName };
        watcher.Changed += (_, change) => reads += change.Name == "hosts.toml" ? 1 : 0;
        watcher.Created += (_, _) => isMarked.TrySetResult();
        watcher.EnableRaisingEvents = true;

        probe.Read("reg.test", mayRefresh: true).IsUp.ShouldBeFalse();
        await Eventually.IsTrueAsync(() => _upstream.Probes == 1, "it is probed");
        for (var read = 0; read < 1000; read++)
        {
            probe.Read("reg.test", mayRefresh: true).IsUp.ShouldBeFalse();
        }

        // Events arrive in order.
        hosts.Write("reg.test/mark", string.Empty);
        await isMarked.Task.WaitAsync(FaultScenario.Bounded, TestContext.Current.CancellationToken);
        reads.ShouldBe(1);
        _upstream.Probes.ShouldBe(1);
    }

    /// <summary>Where containerd has no place for a secret, everybody on the node can name a registry while a blob is passed on.</summary>
    [Fact]
    public async Task A_transfer_has_no_host_asked_that_only_its_request_names()
    {
        await using var stranger = new FakePeer(exchange => exchange.SendEmptyAsync(200));
        _known.Add(Registry);

        _probe.Read($"{stranger.Address}", mayRefresh: true).IsUp.ShouldBeFalse();
        await Eventually.IsTrueAsync(() => _probe.Read(Registry, mayRefresh: true).IsUp, "the other one is asked");

        stranger.Probes.ShouldBe(0);
    }

    [Fact]
    public async Task A_registry_that_makes_no_URL_is_left_to_containerd() =>
        (await _probe.IsUpAsync("registry.test:99999", Tag, CancellationToken.None)).ShouldBeTrue();

    private static RegistryPath Parse(string text) => RegistryPath.TryParse(text, out var path, out _) ? path : throw new InvalidOperationException(text);

    /// <summary>Creates a probe that reads a certs.d with one hosts.toml.</summary>
    private RegistryHealth CreateProbe(TestDirectory hosts, string toml, string folder = "_default")
    {
        Directory.CreateDirectory(hosts.PathOf(folder));
        hosts.Write($"{folder}/hosts.toml", toml);
        _agents.Add(new HealthWithoutCri(_time, hosts.Path));
        return _agents[^1].Health;
    }

    private async Task AdvanceUntilAsync(Func<bool> condition, TimeSpan? step = null)
    {
        using var deadline = new CancellationTokenSource(FaultScenario.Bounded);
        while (!condition())
        {
            _time.Advance(step ?? TimeSpan.FromMilliseconds(250));
            await Task.Delay(2, deadline.Token);
        }
    }

    private Task<HostAnswer?> ProbeAsync(PullCredentials credentials, ProbeWait wait = ProbeWait.Full) => _probe.ProbeAsync(
        new ProbeRequest(Registry, Tag) { Credentials = credentials }, ProbeReuse.None, wait, TestContext.Current.CancellationToken);

    private Task<bool> AskAsync(RegistryPath? path) =>
        _probe.IsUpAsync(Registry, path, TestContext.Current.CancellationToken);

    /// <summary>Seconds, by the clock that stands still, until a question is answered with no.</summary>
    private async Task<double> WaitAsync()
    {
        var asked = _upstream.Requests.Count;
        var start = _time.GetUtcNow();
        var question = AskAsync(Tag);
        while (!question.IsCompleted)
        {
            if (_upstream.Requests.Count > asked)
            {
                _time.Advance(TimeSpan.FromMilliseconds(100));
            }

            await Task.Delay(1, TestContext.Current.CancellationToken);
        }

        (await question).ShouldBeFalse();
        return (_time.GetUtcNow() - start).TotalSeconds;
    }

    /// <summary>Setting it moves the date and not the timestamps, as on a real machine.</summary>
    private sealed class SettableClock : FakeTimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

        public override long GetTimestamp() => base.GetUtcNow().UtcTicks;
    }
}
