using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>
/// The agent tests its hosts files by a pull of a real containerd, and reverts them if a miss no longer reaches the registry.
/// </summary>
[Tier(Tier.E2E)]
public sealed class HostsGuardTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly IPEndPoint _address = FreePort.Find();

    public HostsGuardTests()
    {
        Directory.CreateDirectory(_directory.PathOf("state"));
        Directory.CreateDirectory(_directory.PathOf("certs.d"));
    }

    public static TheoryData<string> Releases => ["1.7", "2.1"];

    /// <summary>The line that ends containerd's list of hosts at the agent, as on k3s with a file that has no server key.</summary>
    private string NoRegistry => $"server = \"http://{_address}\"";

    private string Written
    {
        get
        {
            try
            {
                return File.ReadAllText(_directory.PathOf("certs.d/_default/hosts.toml"));
            }
            catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
            {
                return string.Empty;
            }
        }
    }

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Files_stay_when_a_miss_reaches_the_registry(string release)
    {
        await using var containerd = await ContainerdProcess.StartWithCriAsync(release);
        await using var reader = Read(containerd, () => Written);
        await using var agent = await StartAsync(containerd);

        await PassesAsync(agent);

        (Keeper(agent).State.Step, Keeper(agent).Written).ShouldBe((HostsStep.Mirrored, 1));
        (await containerd.CtrAsync("leases", "ls", "-q")).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Files_that_hide_the_registry_are_reverted_and_not_written_again(string release)
    {
        await using var containerd = await ContainerdProcess.StartWithCriAsync(release);
        var hasFault = true;
        await using var reader = Read(containerd, () =>
            hasFault ? Written.Replace("server = \"\"", NoRegistry, StringComparison.Ordinal) : Written);
        await using (var agent = await StartAsync(containerd))
        {
            await IsRevertedAsync(agent);
            var status = agent.Services.GetRequiredService<NodeStatus>().Read(new()).Registries.ShouldHaveSingleItem();
            status.State.ShouldBe("Reverted");
            status.Message.ShouldContain("did not fall back to the registry");
            Keeper(agent).Acquire();
            Keeper(agent).Written.ShouldBe(1);
        }

        await using var restarted = await StartAsync(containerd);
        await IsRevertedAsync(restarted);
        Keeper(restarted).Written.ShouldBe(0);

        hasFault = false;
        File.Delete(_directory.PathOf("state/hosts-reverted"));
        Keeper(restarted).Acquire();
        await PassesAsync(restarted);
        Keeper(restarted).State.Step.ShouldBe(HostsStep.Mirrored);
    }

    [Fact]
    public async Task Files_stay_when_a_miss_is_lost_without_them_too()
    {
        await using var containerd = await ContainerdProcess.StartWithCriAsync("2.1");
        await using var reader = Read(containerd, () => NoRegistry);
        await using var agent = await StartAsync(containerd);

        await PassesAsync(agent);

        Keeper(agent).State.Step.ShouldBe(HostsStep.Mirrored);
        Written.ShouldContain($"{_address}");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Mirror_that_answers_everything_with_a_page_proves_nothing(string release)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var mirror = builder.Build();
        mirror.Run(http =>
        {
            (http.Response.ContentType, http.Response.ContentLength) = ("text/html", 4);
            return http.Response.Body.WriteAsync("page"u8.ToArray()).AsTask();
        });
        await mirror.StartAsync(TestContext.Current.CancellationToken);
        await using var containerd = await ContainerdProcess.StartWithCriAsync(release);
        await using var reader = Read(containerd, () => $"[host.\"http://{_address}\"]\n[host.\"{mirror.Urls.Single()}\"]\n");
        await using var agent = await StartAsync(containerd, options => options with { HostsDirectory = null });

        var result = await agent.Services.GetRequiredService<MissProbe>().RunAsync(hasMirrors: true, TestContext.Current.CancellationToken);

        result.ShouldNotBe(MissResult.Lost);
    }

    [Fact]
    public void Files_without_upstream_are_not_tested()
    {
        Revisions(new HostsWishes()).ShouldBe(1);
        Revisions(new HostsWishes { Upstream = false }).ShouldBe(0);

        int Revisions(HostsWishes wishes)
        {
            using var directory = new TestDirectory();
            var time = new FakeTimeProvider();
            var options = TestOptions.Default with
            {
                HostsDirectory = directory.PathOf("certs.d"),
                StatePath = directory.Path,
                Hosts = wishes,
            };
            using var agent = AgentHost.Build(options, services => services.AddSingleton<TimeProvider>(time));
            var keeper = agent.Services.GetRequiredService<HostsKeeper>();
            time.Advance(TimeSpan.FromMinutes(1));
            keeper.Acquire();
            keeper.Written.ShouldBe(1);
            return keeper.Revisions.Count;
        }
    }

    private static HostsKeeper Keeper(TestAgent agent) => agent.Services.GetRequiredService<HostsKeeper>();

    private static Task PassesAsync(TestAgent agent) =>
        Eventually.IsTrueAsync(() => agent.Services.GetRequiredService<HostsGuard>().Tested is not null, "the files pass the test");

    private async Task IsRevertedAsync(TestAgent agent)
    {
        await Eventually.IsTrueAsync(() => Keeper(agent).State.Step == HostsStep.Reverted, "the files are reverted");
        Directory.Exists(_directory.PathOf("certs.d/_default")).ShouldBeFalse();
    }

    private FaultyHostsReader Read(ContainerdProcess containerd, Func<string> read) => new(containerd, _directory.PathOf("c.sock"), read);

    private Task<TestAgent> StartAsync(ContainerdProcess containerd, Func<AgentOptions, AgentOptions>? change = null) =>
        TestAgent.StartAsync(containerd, [], options => (change ?? (same => same))(options with
        {
            ContainerdSocket = _directory.PathOf("c.sock"),
            HostsDirectory = _directory.PathOf("certs.d"),
            StatePath = _directory.PathOf("state"),
            RegistryAddress = _address,
            RegistryAuthentication = RegistryAuthentication.Header,
            ResolveTags = TagResolution.WhenUpstreamDown,
        }));
}
