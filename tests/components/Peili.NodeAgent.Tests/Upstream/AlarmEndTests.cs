using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The registry asks for a password. Over plain HTTP, only containerd's probe may send one.</summary>
[Tier(Tier.E2E)]
public sealed class AlarmEndTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedProbe _containerd = new();
    private readonly FakePeer _upstream = new(exchange => exchange.SendEmptyAsync(401, ("WWW-Authenticate", "Basic realm=\"r\"")));

    private string Registry => $"{_upstream.Address}";

    public ValueTask DisposeAsync() => _upstream.DisposeAsync();

    [Fact]
    public async Task A_failed_probe_is_reported_until_the_next_one_works()
    {
        using var agent = new HealthWithoutCri(_time, replace: services => services.AddSingleton<IContainerdProbe>(_containerd));
        _containerd.Answer = () => throw new IOException("too many open files");
        await ProbeAsync(agent);
        await Eventually.IsTrueAsync(() => agent.Failures.Read().Count == 1, "the failure is reported");

        _containerd.Answer = () => HostAnswer.OfStatus(200, "found");
        await ProbeAsync(agent);

        agent.Failures.Read().ShouldBeEmpty();
    }

    [Fact]
    public async Task An_outage_behind_a_login_ends_when_no_pull_brings_one_any_more()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(TestImage.Create($"{Registry}/team/app:1"));
        await using var node = await TestAgent.StartAsync(containerd, []);
        var images = node.Services.GetRequiredService<ImageStoreWatcher>();
        using var agent = new HealthWithoutCri(
            _time, replace: services => services.AddSingleton<IContainerdProbe>(_containerd).AddSingleton(images));
        await Eventually.IsTrueAsync(() => agent.Known.DependsOn(Registry), "the node has an image of the registry");
        _containerd.Answer = () => new HostAnswer(HostOutcome.Timeout, "the login hangs");
        await ProbeAsync(agent);
        agent.Health.Snapshot().ShouldHaveSingleItem().Reason.ShouldBe("Timeout");

        _time.Advance(ProbeTiming.Idle + ProbeTiming.Prompt);

        await Eventually.IsTrueAsync(() => agent.Health.Snapshot().Count == 0, "the outage is no longer reported");
    }

    private Task<HostAnswer?> ProbeAsync(HealthWithoutCri agent)
    {
        RegistryPath.TryParse("/v2/team/app/manifests/1", out var path, out _).ShouldBeTrue();
        var request = new ProbeRequest(Registry, path) { Credentials = PullCredentials.Of("owner", "word") };
        return agent.Health.ProbeAsync(request, ProbeReuse.None, ProbeWait.Full, TestContext.Current.CancellationToken);
    }

    private sealed class ScriptedProbe : IContainerdProbe
    {
        public Func<HostAnswer?> Answer { get; set; } = () => null;

        public Task<HostAnswer?> AskAsync(HostRequest request, Action onSent, CancellationToken cancellationToken) =>
            Task.FromResult(request.Credentials.HasSecret ? Answer() : null);
    }
}
