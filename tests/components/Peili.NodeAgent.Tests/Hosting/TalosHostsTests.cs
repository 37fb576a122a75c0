using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Hosting;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Tests.Flavors;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>The agent and Talos write into one hosts directory. A file in which Talos names the agent is Talos' alone.</summary>
[Tier(Tier.E2E)]
public sealed class TalosHostsTests : IAsyncLifetime
{
    private const string Agent = "http://127.0.0.1:29950";
    private const string Wildcard = "agent-appended/_default";
    private const string OwnCa = "own.corp.test_5443_";

    private readonly TestDirectory _directory = new();
    private readonly TalosHosts _talos;
    private ContainerdProcess _containerd = null!;

    public TalosHostsTests() => _talos = new TalosHosts(_directory.PathOf("hosts"), _directory.PathOf("hosts"));

    public async ValueTask InitializeAsync() => _containerd = await ContainerdProcess.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _containerd.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("owner")]
    [InlineData("wildcard")]
    public async Task The_agent_goes_first_in_the_owners_files_with_its_secret_and_restores_them(string state)
    {
        _talos.Patch(TalosHosts.FilesOf(state));
        var before = _talos.ReadAll();

        var keeper = await StartAsync();

        keeper.State.ShouldBe(new HostsState(HostsStep.Mirrored, null));
        TalosHosts.FilesOf(state).Select(name => name.Split('/')[1]).Append("_default").ShouldAllBe(folder => HasAgentWithSecret(folder));
        keeper.Release().ShouldBeEmpty();
        _talos.ReadAll().ShouldBe(before);
    }

    [Theory]
    [InlineData($"agent-and-own-ca/{OwnCa}", "owner/docker.io", "_default")]
    [InlineData("agent-appended/docker.io", $"owner/{OwnCa}", "_default")]
    [InlineData(Wildcard, "owner/quay.io", "quay.io")]
    public async Task Only_the_file_that_names_the_agent_is_left_alone(string naming, string other, string written)
    {
        _talos.Patch(naming, other);
        var before = _talos.ReadAll();
        var platforms = _talos.Read(naming.Split('/')[1]);

        var keeper = await StartAsync();

        keeper.State.ShouldBe(new HostsState(HostsStep.Mirrored, null));
        _talos.Read(naming.Split('/')[1]).ShouldBe(platforms);
        HasAgentWithSecret(other.Split('/')[1]).ShouldBeTrue();
        HasAgentWithSecret(written).ShouldBeTrue();
        keeper.Release().ShouldHaveSingleItem().ShouldContain("Remove that mirror from the settings of Talos");
        _talos.ReadAll().ShouldBe(before);
    }

    [Fact]
    public async Task A_stopping_agent_withdraws_from_its_own_files_only()
    {
        _talos.Patch(Wildcard, "owner/docker.io");

        (await StartAsync()).Withdraw();

        _talos.Read("_default").ShouldBe(TalosHosts.Recorded(Wildcard));
        _talos.Read("docker.io").ShouldContain("http://127.0.0.1:00000");
        _talos.Read("docker.io").ShouldNotContain(Agent);
    }

    [Fact]
    public async Task Patches_add_and_remove_the_platforms_entries_while_the_agent_runs()
    {
        _talos.Patch(TalosHosts.FilesOf("owner"));
        var keeper = await StartAsync();

        _talos.Patch(TalosHosts.FilesOf("agent-appended"));
        var patched = _talos.ReadAll();
        keeper.Acquire();
        _talos.ReadAll().ShouldBe(patched);

        // The cleanup of a node without an agent does not know the flavor.
        new HostsDirectory(_directory.PathOf("hosts"), _directory.PathOf("state")).Cleanup();
        _talos.ReadAll().ShouldBe(patched);

        _talos.Patch(TalosHosts.FilesOf("owner"));
        var owners = _talos.ReadAll();
        keeper.Acquire();
        HasAgentWithSecret("docker.io").ShouldBeTrue();
        keeper.Release().ShouldBeEmpty();
        _talos.ReadAll().ShouldBe(owners);
    }

    [Fact]
    public async Task A_listed_registry_gets_no_folder_if_the_platforms_default_already_names_the_agent()
    {
        _talos.Patch(Wildcard);
        var before = _talos.ReadAll();

        var keeper = await StartAsync(options => options with { Registries = ["docker.io"] });

        keeper.State.Step.ShouldBe(HostsStep.Mirrored);
        _talos.ReadAll().ShouldBe(before);
    }

    [Theory]
    [InlineData("fallback", "docker.io", "falls back to the registry")]
    [InlineData("fallback", "quay.io", null)]
    [InlineData("replace", "docker.io", "keeps the mirror http://cache.corp.test:5000")]
    [InlineData("replace", "_default", null)]
    [InlineData("mirror", "_default", "lacks the mirror http://cache.corp.test:5000")]
    [InlineData("mirror", "docker.io", null)]
    public async Task A_setting_fails_unless_the_platforms_file_has_it_too(string setting, string folder, string? failure)
    {
        _talos.Patch($"agent-appended/{folder}", $"owner/{OwnCa}");
        var wishes = setting switch
        {
            "fallback" => new HostsWishes { Upstream = false },
            "replace" => new HostsWishes { ReplaceExisting = true },
            _ => new HostsWishes { Mirrors = [new MirrorSettings("http://cache.corp.test:5000")] },
        };

        var keeper = await StartAsync(options => options with { Hosts = wishes });
        var written = _talos.ReadAll();
        keeper.Acquire();

        _talos.ReadAll().ShouldBe(written, "the agent does not take its own entries for the platform's");
        var state = keeper.State;
        state.Step.ShouldBe(failure is null ? HostsStep.Mirrored : HostsStep.Failed);
        state.Reason?.ShouldStartWith($"{_talos.PathOf(folder)} {failure}. ");
        HasAgentWithSecret(OwnCa).ShouldBeTrue();
    }

    [Fact]
    public async Task Inspect_takes_back_only_what_the_agent_wrote()
    {
        _talos.Patch(Wildcard, "owner/docker.io");
        var before = _talos.ReadAll();
        (await StartAsync()).Withdraw();

        var keeper = await StartAsync(options => options with { Inspect = true });

        keeper.State.IsNamedByOthers.ShouldBeTrue();
        _talos.ReadAll().ShouldBe(before);
    }

    private bool HasAgentWithSecret(string folder)
    {
        var secret = RegistrySecretFile.ReadOrCreate(_directory.PathOf("state"));
        var hosts = HostsInForce.Read(HostsFolder.Read(HostRoot.Own, Path.GetDirectoryName(_talos.PathOf(folder))!)!, new(2, 2, 7)).Hosts;
        return hosts[0].Url == Agent && hosts[0].Headers.GetValueOrDefault(RegistrySecretFile.HeaderName) is [var sent] && sent == secret;
    }

    /// <summary>Returns the keeper of an agent that knows its containerd's release, and has written once. No job runs.</summary>
    private async Task<HostsKeeper> StartAsync(Func<AgentOptions, AgentOptions>? change = null)
    {
        var options = TestOptions.Default with
        {
            Flavor = "talos",
            ContainerdSocket = _containerd.Socket,
            HostsDirectory = _directory.PathOf("hosts"),
            StatePath = _directory.PathOf("state"),
            RegistryAddress = new(IPAddress.Loopback, 29950),
            RegistryAuthentication = RegistryAuthentication.Header,
        };
        var services = AgentHost.Build(change?.Invoke(options) ?? options).Services;
        var watcher = services.GetRequiredService<ImageStoreWatcher>();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var watching = watcher.RunAsync(ending.Token);
        await watcher.WaitForVersionAsync(ending.Token);
        await ending.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        var keeper = services.GetRequiredService<HostsKeeper>();
        keeper.Acquire();
        return keeper;
    }
}
