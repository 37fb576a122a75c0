using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd.Tests.Support;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>The first hosts files wait for the version of containerd. Files for all releases have hosts with dotted keys, which agents of 0.1.0 cannot read.</summary>
[Tier(Tier.Integration)]
public sealed class HostsKeeperTests : IDisposable
{
    private const string Dotted = "host.\"http://127.0.0.1";

    private readonly TestDirectory _directory = new();
    private readonly string _file;

    public HostsKeeperTests()
    {
        Directory.CreateDirectory(_directory.PathOf("state"));

        // Releases ask different hosts for this file.
        Directory.CreateDirectory(_directory.PathOf("certs.d/registry.test"));
        _file = _directory.Write("certs.d/registry.test/hosts.toml", "server = \"http://registry.test\"\n");
    }

    private string Written => File.ReadAllText(_file);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_ready_agent_has_written_each_file_once_for_the_release_that_runs()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartAsync(containerd, [], options => options with { HostsDirectory = _directory.PathOf("certs.d") });

        await Eventually.IsTrueAsync(async () => (await RawClient.GetAsync(agent.Operations, "/readyz")).Status == 200, "the agent is ready");

        Written.ShouldContain($"[{Dotted}");
        Written.ShouldNotContain($"\n{Dotted}");
        agent.Services.GetRequiredService<HostsKeeper>().Written.ShouldBe(2);
    }

    [Fact]
    public void Without_containerd_existing_files_are_kept_and_new_ones_are_written_after_a_timeout()
    {
        var before = Written;
        var (keeper, time) = Start();
        keeper.Acquire();
        (Written, keeper.State.Step).ShouldBe((before, HostsStep.Pending));

        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();
        (Written != before, keeper.State.Step).ShouldBe((true, HostsStep.Mirrored));

        var ours = Written;
        File.AppendAllText(_file, "# edited since\n");
        (keeper, time) = Start();
        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();
        (Written, keeper.State.Step).ShouldBe(($"{ours}# edited since\n", HostsStep.Pending));
    }

    [Theory]
    [InlineData(true, "Mirrored")]
    [InlineData(false, "Failed")]
    public void Agent_on_Talos_writes_nothing_and_fails_only_for_options_that_it_cannot_apply(bool hasFallback, string step)
    {
        var before = Written;
        var (keeper, time) = Start(
            options => options with { Flavor = "talos", Registries = ["docker.io"], Hosts = new() { Upstream = hasFallback } });

        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();

        keeper.State.Step.ToString().ShouldBe(step);
        Directory.GetFileSystemEntries(_directory.PathOf("certs.d")).ShouldHaveSingleItem();
        keeper.Release().ShouldBeEmpty();
        Written.ShouldBe(before);
    }

    private (HostsKeeper Keeper, FakeTimeProvider Time) Start(Func<AgentOptions, AgentOptions>? change = null)
    {
        var time = new FakeTimeProvider();
        var options = TestOptions.Default with { HostsDirectory = _directory.PathOf("certs.d"), StatePath = _directory.PathOf("state"), RegistryAddress = new(System.Net.IPAddress.Loopback, 29950) };
        options = change?.Invoke(options) ?? options;
        return (AgentHost.Build(options, services => services.AddSingleton<TimeProvider>(time)).Services.GetRequiredService<HostsKeeper>(), time);
    }
}
