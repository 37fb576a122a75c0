using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>The first hosts files wait for the version of containerd. Files for all releases have hosts with dotted keys, which agents of 0.1.0 cannot read.</summary>
[Tier(Tier.E2E)]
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
    [InlineData("talos")]
    [InlineData("gke")]
    [InlineData("eks-bottlerocket")]
    public void Release_names_a_file_in_which_the_platform_lists_the_agent(string flavor)
    {
        const string platform = "[host]\n  [host.'http://127.0.0.1:29950']\n    capabilities = ['pull', 'resolve']\n";
        File.WriteAllText(_file, platform);
        var (keeper, time) = Start(options => options with { Flavor = flavor });
        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();

        keeper.Release().ShouldHaveSingleItem().ShouldStartWith($"{_file}: containerd still asks 127.0.0.1:29950.");

        Written.ShouldBe(platform);
    }

    /// <summary>Not even root may write to this folder of the kernel, as no pod may write to Bottlerocket's certs.d.</summary>
    [Theory]
    [InlineData("eks-bottlerocket", true, "Mirrored")]
    [InlineData("talos", true, "Mirrored")]
    [InlineData("talos", false, "Failed")]
    [InlineData("kubeadm", true, "Failed")]
    public void A_folder_that_denies_writes_is_a_failure_unless_the_platform_can_do_the_same(string flavor, bool hasFallback, string step)
    {
        var (keeper, time) = Start(options => options with
        {
            Flavor = flavor,
            HostsDirectory = "/proc/sys/fs",
            Registries = ["docker.io"],
            Hosts = new() { Upstream = hasFallback },
        });

        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();

        keeper.State.Step.ToString().ShouldBe(step);
    }

    /// <summary>Nothing can be created in this folder of the test's process.</summary>
    [Fact]
    public async Task A_lasting_failure_keeps_its_text()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartAsync(
            containerd, [], options => options with { HostsDirectory = "/proc/self/ns" });
        var keeper = agent.Services.GetRequiredService<HostsKeeper>();
        var first = keeper.State.Reason.ShouldNotBeNull();

        keeper.Acquire();

        keeper.State.Reason.ShouldBe(first);
        first.ShouldContain("/proc/self/ns");
    }

    [Fact]
    public void A_former_directory_is_restored()
    {
        var before = Written;
        Acquire();

        var (keeper, _) = Start(options => options with { HostsDirectory = _directory.PathOf("other.d") });

        keeper.Release().ShouldBeEmpty();
        Written.ShouldBe(before);
    }

    [Fact]
    public void A_former_directory_that_is_not_mounted_is_named_and_keeps_its_backups()
    {
        var before = Written;
        Acquire();
        var other = _directory.PathOf("other.d");
        Directory.Move(_directory.PathOf("certs.d"), _directory.PathOf("unmounted"));

        var left = Start(options => options with { HostsDirectory = other }).Keeper.Release();

        left.ShouldHaveSingleItem().ShouldContain($"cleanup --keep-configured --hosts-dir {_directory.PathOf("certs.d")} ");
        Directory.Move(_directory.PathOf("unmounted"), _directory.PathOf("certs.d"));
        Start(options => options with { HostsDirectory = other }).Keeper.Release().ShouldBeEmpty();
        Written.ShouldBe(before);
    }

    private void Acquire()
    {
        var (keeper, time) = Start();
        time.Advance(TimeSpan.FromMinutes(1));
        keeper.Acquire();
        Written.ShouldContain("127.0.0.1:29950");
    }

    private (HostsKeeper Keeper, FakeTimeProvider Time) Start(Func<AgentOptions, AgentOptions>? change = null)
    {
        var time = new FakeTimeProvider();
        var options = TestOptions.Default with { HostsDirectory = _directory.PathOf("certs.d"), StatePath = _directory.PathOf("state"), RegistryAddress = new(System.Net.IPAddress.Loopback, 29950) };
        options = change?.Invoke(options) ?? options;
        return (AgentHost.Build(options, services => services.AddSingleton<TimeProvider>(time)).Services.GetRequiredService<HostsKeeper>(), time);
    }
}
