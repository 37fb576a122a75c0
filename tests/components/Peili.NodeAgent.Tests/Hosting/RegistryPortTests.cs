using System.Net;
using System.Net.Sockets;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>The hosts files of the real program name the registry port only while the agent owns it.</summary>
public sealed class RegistryPortTests(Nodes nodes) : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly IPEndPoint _address = FreePort.Find();

    private string Written => File.ReadAllText(_directory.PathOf("certs.d/_default/hosts.toml"));

    private string[] Options =>
    [
        "--hosts-dir", _directory.PathOf("certs.d"), "--state-path", _directory.PathOf("state"), "--registry-address", $"{_address}",
        "--mirror", "https://mirror.test", "--no-upstream",
    ];

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Clean_stop_removes_the_port_and_the_next_start_restores_it()
    {
        var running = await RunAndStopAsync();

        running.ShouldContain($"{_address}");
        Written.ShouldBe(running.Replace($"{_address}", "127.0.0.1:00000", StringComparison.Ordinal));
        (await RunAndStopAsync()).ShouldBe(running);
    }

    [Fact]
    public async Task Agent_whose_port_is_taken_removes_it_and_reports_it()
    {
        (await AgentExecutable.RunAsync(["configure", .. Options])).Status.ShouldBe(0);
        using var other = new TcpListener(_address);
        other.Start();

        var (status, _, errors) = await AgentExecutable.RunAsync(await ServeArgumentsAsync());

        status.ShouldBe(1);
        errors.ShouldContain("its owner receives pull secrets");
        errors.ShouldContain("spec.ports.registry");
        Written.ShouldNotContain($"{_address}");
        Written.ShouldContain("https://mirror.test");
    }

    [Theory]
    [InlineData("kubeadm", "ss -ltnup")]
    [InlineData("talos", "talosctl netstat")]
    public async Task The_command_that_finds_the_owner_of_a_taken_port_exists_on_the_flavor(string flavor, string command)
    {
        using var other = new TcpListener(_address);
        other.Start();

        var (_, _, errors) = await AgentExecutable.RunAsync([.. await ServeArgumentsAsync(), "--flavor", flavor]);

        errors.ShouldContain(command);
    }

    [Fact]
    public async Task Configure_keeps_the_mirror_of_a_registry_visible_to_nerdctl()
    {
        Directory.CreateDirectory(_directory.PathOf("certs.d/quay.test"));
        _directory.Write("certs.d/quay.test/hosts.toml", "[host.\"https://cache.test\"]\n");

        (await AgentExecutable.RunAsync(["configure", .. Options])).Status.ShouldBe(0);

        File.ReadAllText(_directory.PathOf("certs.d/quay.test:443/hosts.toml")).ShouldContain("https://cache.test");
    }

    /// <summary>Returns the default hosts file of the ready agent.</summary>
    private async Task<string> RunAndStopAsync()
    {
        await using var agent = AgentExecutable.Start(await ServeArgumentsAsync());
        var line = await agent.Output.ReadLineAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(TimeSpan.FromSeconds(60));
        line.ShouldBe("ready");
        var written = Written;
        agent.Signal(NativeMethods.SigTerm);
        (await agent.WaitAsync()).ShouldBe(0);
        return written;
    }

    private async Task<string[]> ServeArgumentsAsync() =>
    [
        "serve", "--insecure", "--containerd-socket", (await nodes.EmptyAsync()).Socket, "--peer-address", "127.0.0.1:0",
        "--ops-address", $"{FreePort.Find()}", .. Options,
    ];
}
