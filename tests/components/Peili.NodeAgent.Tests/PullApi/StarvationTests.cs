using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.NodeAgent.Status.Operations;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.PullApi;

/// <summary>When an agent that is short of CPU steps aside. One registry has a hosts file of its own, and all others share one.</summary>
public sealed class StarvationTests(Nodes nodes) : IAsyncDisposable
{
    private const string OpenPort = "127.0.0.1:29950";

    private static readonly ContentRequest s_image = ContentRequest.Parse("own.test/app:1")!;
    private static readonly ContentRequest s_otherImage = ContentRequest.Parse("other.test/app:1")!;

    private readonly TestDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddHours(1));
    private readonly StallingClock _cpu = new();
    private readonly ScriptedLoad _load = new();
    private readonly ScriptedProbe _registries = new();
    private readonly CancellationTokenSource _stopping = new();
    private Task _watching = Task.CompletedTask;
    private WebApplication? _agent;

    private Starvation Starvation => Get<Starvation>();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_agent?.DisposeAsync() ?? default);
        _stopping.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task It_leaves_the_hosts_files_for_a_pause_and_says_so()
    {
        await StartAsync();
        var written = Get<HostsKeeper>().Written;
        var before = ReadHosts("own.test");
        Starvation.ShouldLeave(s_image).ShouldBeFalse();

        await StarveAsync();

        (ReadHosts("own.test") + ReadHosts("_default")).ShouldNotContain(OpenPort);
        Get<NodeHealth>().ReadProblems().ShouldHaveSingleItem().Remedy.ShouldContain("CPU limit");
        await EndPauseAsync(within: Starvation.PauseTime);
        ReadHosts("own.test").ShouldBe(before);
        Get<HostsKeeper>().Written.ShouldBe(written, "the alert on hosts files that keep changing is about other programs");
        _time.Advance(TimeSpan.FromMinutes(15));
        Get<NodeHealth>().ReadProblems().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(2, 2.5)]
    [InlineData(8, 4)]
    public async Task It_bears_more_on_a_busy_node_but_less_than_five_seconds(double slowdown, double borneSeconds)
    {
        _load.Slowdown = slowdown;
        await StartAsync();
        using var watch = Get<OwnDelay>().BeginWatch();

        _cpu.Stall(TimeSpan.FromSeconds(borneSeconds));
        Starvation.ShouldLeave(s_image).ShouldBeFalse();
        _cpu.Stall(TimeSpan.FromSeconds(1));
        Starvation.ShouldLeave(s_image).ShouldBeTrue();
        await Starvation.Withdrawal;
    }

    [Theory]
    [InlineData("has an outage")]
    [InlineData("has a loaded name")]
    [InlineData("has deleted a kept image")]
    public async Task It_stays_in_the_way_of_a_registry_that(string condition)
    {
        await StartAsync();
        await ArrangeAsync(condition);

        await StarveAsync();

        Starvation.ShouldLeave(s_otherImage).ShouldBeFalse();
        ReadHosts("_default").ShouldContain(OpenPort);
        ReadHosts("own.test").ShouldNotContain(OpenPort);
    }

    [Theory]
    [InlineData(false, nameof(TagResolution.WhenUpstreamDown))]
    [InlineData(true, nameof(TagResolution.Always))]
    public async Task It_stays_if_its_settings_leave_pulls_to_the_nodes(bool hasFallback, string resolveTags)
    {
        await StartAsync(options => options with
        {
            Hosts = options.Hosts with { Upstream = hasFallback },
            ResolveTags = Enum.Parse<TagResolution>(resolveTags),
        });
        using var watch = Get<OwnDelay>().BeginWatch();

        _cpu.Stall(TimeSpan.FromSeconds(10));

        Starvation.ShouldLeave(s_image).ShouldBeFalse();
        ReadHosts("own.test").ShouldContain(OpenPort);
    }

    [Fact]
    public async Task An_outage_that_begins_during_the_pause_is_known_when_kubelet_retries()
    {
        await StartAsync();
        await ProbeAsync("other.test", HostOutcome.Found);
        await StarveAsync();
        _registries.Outcome = HostOutcome.ServerError;

        await EndPauseAsync(within: Starvation.PauseTime);

        await Eventually.IsTrueAsync(() => Get<RegistryHealth>().Read("other.test").IsDown, "the outage is found");
    }

    [Fact]
    public async Task The_next_pause_spares_a_registry_that_has_not_answered_since_the_last_one()
    {
        await StartAsync();
        await ProbeAsync("other.test", HostOutcome.Found);
        await StarveAsync();
        _registries.Answered = new TaskCompletionSource().Task;
        await EndPauseAsync(within: Starvation.PauseTime);

        await StarveAsync();

        Starvation.ShouldLeave(s_otherImage).ShouldBeFalse();
        ReadHosts("_default").ShouldContain(OpenPort);
    }

    [Fact]
    public async Task An_outage_that_is_found_during_the_pause_ends_it()
    {
        await StartAsync();
        await StarveAsync();

        await ProbeAsync("other.test", HostOutcome.ServerError);

        await EndPauseAsync(within: TimeSpan.FromSeconds(1));
        ReadHosts("_default").ShouldContain(OpenPort);
    }

    [Theory]
    [InlineData(nameof(HostOutcome.Timeout), 0, true)]
    [InlineData(nameof(HostOutcome.Timeout), 3, false)]
    [InlineData(nameof(HostOutcome.Unreachable), 3, true)]
    [InlineData(nameof(HostOutcome.Unreachable), 12, false)]
    [InlineData(nameof(HostOutcome.ServerError), 12, true)]
    public async Task Its_own_slowness_is_no_outage(string outcome, int stalledSeconds, bool isOutage)
    {
        await StartAsync();
        _registries.OnProbe = () => _cpu.Stall(TimeSpan.FromSeconds(stalledSeconds));

        var answer = await ProbeAsync("other.test", Enum.Parse<HostOutcome>(outcome));

        (answer.IsOutage, Get<RegistryHealth>().Read("other.test").IsDown).ShouldBe((isOutage, isOutage));
        answer.RevokesGrant.ShouldBeFalse();
    }

    private async Task ArrangeAsync(string condition)
    {
        switch (condition)
        {
            case "has an outage":
                await ProbeAsync("other.test", HostOutcome.ServerError);
                break;
            case "has a loaded name":
                var entry = new LoadEntry { Name = s_otherImage.QualifiedName, Digest = $"sha256:{1:x64}", Resolves = true };
                Get<NamesWithoutRegistry>().Set([LoadedImage.Parse(entry).ToName()]);
                break;
            default:
                Get<KeptImages>().Set([s_otherImage.QualifiedName], [], []);
                break;
        }
    }

    private async Task<HostAnswer> ProbeAsync(string registry, HostOutcome outcome)
    {
        _registries.Outcome = outcome;
        return (await Get<RegistryHealth>().AskAsync(new ProbeRequest(registry, Path: null), onSilent: () => { })).ShouldNotBeNull();
    }

    private async Task StarveAsync()
    {
        using var watch = Get<OwnDelay>().BeginWatch();
        _cpu.Stall(TimeSpan.FromSeconds(2));
        Starvation.ShouldLeave(s_image).ShouldBeTrue();
        await Starvation.Withdrawal;
    }

    private Task EndPauseAsync(TimeSpan within)
    {
        _time.Advance(within);
        return Eventually.IsTrueAsync(() => !Starvation.ShouldLeave(s_image), "the pause ends");
    }

    private async Task StartAsync(Func<AgentOptions, AgentOptions>? change = null)
    {
        Directory.CreateDirectory(_directory.PathOf("state"));
        Directory.CreateDirectory(_directory.PathOf("certs.d/own.test"));
        _directory.Write("certs.d/own.test/hosts.toml", "server = \"https://own.test\"\n");
        var options = TestOptions.Default with
        {
            ContainerdSocket = (await nodes.EmptyAsync()).Socket,
            HostsDirectory = _directory.PathOf("certs.d"),
            StatePath = _directory.PathOf("state"),
            RegistryAddress = IPEndPoint.Parse(OpenPort),
            ResolveTags = TagResolution.WhenUpstreamDown,
        };
        _agent = AgentHost.Build(change?.Invoke(options) ?? options, services => services
            .AddSingleton<TimeProvider>(_time).AddSingleton(_ => new OwnDelay(_cpu)).AddSingleton<INodeLoad>(_load)
            .AddSingleton<IContainerdProbe>(_registries).AddSingleton<RegistryHandlerFactory>((_, _) => new NoRoute()));
        _watching = Get<ImageStoreWatcher>().RunAsync(_stopping.Token);
        await Get<ImageStoreWatcher>().WaitForVersionAsync(TestContext.Current.CancellationToken);
        Get<HostsKeeper>().Acquire();
    }

    private T Get<T>()
        where T : notnull => _agent!.Services.GetRequiredService<T>();

    private string ReadHosts(string folder) => File.ReadAllText(_directory.PathOf($"certs.d/{folder}/hosts.toml"));

    private sealed class ScriptedLoad : INodeLoad
    {
        public double Slowdown { get; set; } = 1;
    }

    private sealed class ScriptedProbe : IContainerdProbe
    {
        public HostOutcome Outcome { get; set; }

        public Action? OnProbe { get; set; }

        public Task Answered { get; set; } = Task.CompletedTask;

        public async Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken)
        {
            onSent();
            OnProbe?.Invoke();
            await Answered.WaitAsync(cancellationToken);
            var status = Outcome == HostOutcome.ServerError ? 503 : (int?)null;
            return new HostAnswer(Outcome, request.Host.Url) { Status = status };
        }
    }

    /// <summary>Only containerd reaches the registries.</summary>
    private sealed class NoRoute : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromException<HttpResponseMessage>(new HttpRequestException("no route"));
    }
}
