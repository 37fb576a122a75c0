using Grpc.Core;
using Peili.Containerd.Cri;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Systemd;

namespace Peili.Remediation.Tests;

/// <summary>A host with a real systemd whose unit containerd.service runs a real containerd.</summary>
internal sealed class ContainerdHost : IAsyncDisposable
{
    public const string ConfigFile = "/etc/containerd/config.toml";
    public const string HostsDirectory = "/etc/containerd/certs.d";

    private const string UsualSocket = "/run/containerd/containerd.sock";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly SystemdHost _host;
    private readonly string _socket;

    private ContainerdHost(SystemdHost host, string socket) => (_host, _socket) = (host, socket);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>What is given to programs as --state-path.</summary>
    public string StatePath => At("/var/lib/peili");

    /// <summary>Boots a host.</summary>
    /// <param name="release">Its containerd.</param>
    /// <param name="configuration">What stands in its configuration file.</param>
    /// <param name="prepare">Writes other files of the host, before it boots.</param>
    /// <param name="unit">The unit's name.</param>
    /// <param name="socket">Where that containerd listens.</param>
    /// <param name="command">What the unit runs, in place of containerd with that file; {0} is containerd.</param>
    public static async Task<ContainerdHost> StartAsync(
        ContainerdRelease release, string configuration, Action<SystemdHost>? prepare = null, string command = $"{{0}} --config {ConfigFile}", string unit = "containerd.service",
        string socket = UsualSocket)
    {
        Assert.SkipWhen(SystemdHost.WhyNot() is not null, SystemdHost.WhyNot() ?? "");
        Assert.SkipWhen(ContainerdInstallation.WhyNot(release) is not null, ContainerdInstallation.WhyNot(release) ?? "");
        var host = await SystemdHost.CreateAsync(Cancellation);
        try
        {
            host.Write(ConfigFile, configuration);

            // containerd from 1.7 on makes it with the first blob, and check wants to see it.
            Directory.CreateDirectory(host.At("/var/lib/containerd/io.containerd.content.v1.content"));
            host.AddUnit(
                unit,
                $"""
                 [Service]
                 Type=notify
                 ExecStart={string.Format(null, command, ContainerdInstallation.Find(release).Program)}
                 Restart=always
                 RestartSec=2
                 KillMode=process
                 StandardError=append:/var/log/containerd.log
                 """);
            prepare?.Invoke(host);
            await host.BootAsync(Cancellation);
            var started = new ContainerdHost(host, socket);
            await started.WaitForSocketAsync();
            return started;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    public string At(string path) => _host.At(path);

    public string Read(string path) => File.ReadAllText(At(path));

    /// <summary>Runs the agent's command on this host.</summary>
    public Task<CommandResult> RunAgentAsync(params string[] arguments) => _host.RunAsync(
        Path.Combine(Checkout.Programs, "peili-agent"), [.. arguments, "--host-root", _host.Root], Cancellation);

    /// <summary>Sends SIGTERM to the agent's command that runs on this host.</summary>
    public async Task TerminateAgentAsync()
    {
        var program = Path.Combine(Checkout.Programs, "peili-agent");
        var agent = Directory.EnumerateDirectories("/proc").Where(process => char.IsAsciiDigit(Path.GetFileName(process)[0])).Single(process =>
            CommandLine(process) is [var first, .. var arguments] && first == program && arguments.Contains(_host.Root, StringComparer.Ordinal));
        var kill = await Command.RunAsync("kill", ["-TERM", Path.GetFileName(agent)], "", Cancellation);
        kill.ExitCode.ShouldBe(0);
    }

    public Task<CommandResult> RemediateAsync(params string[] arguments) => RunAgentAsync(["remediate", "--state-path", StatePath, .. arguments]);

    /// <summary>See that <c>check</c> gives this exit status, its verdict.</summary>
    public async Task CheckAsync(int status, params string[] options)
    {
        var result = await RunAgentAsync(["check", .. options]);
        result.ExitCode.ShouldBe(status, result.Output + result.Error);
    }

    /// <summary>Whether containerd asks the mirror of <c>_default</c> when it is made to pull a name that does not exist.</summary>
    public async Task<bool> AsksMirrorAsync()
    {
        await using var mirror = new EmptyMirror();
        Directory.CreateDirectory(At($"{HostsDirectory}/_default"));
        await File.WriteAllTextAsync(
            At($"{HostsDirectory}/_default/hosts.toml"), $"[host.\"{mirror.Address}\"]\ncapabilities = [\"pull\", \"resolve\"]\n", Cancellation);
        using var cri = new CriClient(At(_socket));
        await Should.ThrowAsync<RpcException>(() => cri.PullImageAsync("peili-probe.invalid/any:1", Cancellation));
        return mirror.Requests.Any(line => line.Contains("ns=peili-probe.invalid", StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private static string[] CommandLine(string process)
    {
        try
        {
            return File.ReadAllText($"{process}/cmdline").Split('\0');
        }
        catch (IOException)
        {
            // The process has ended.
            return [];
        }
    }

    private Task WaitForSocketAsync() => new Poll(Patience, TimeSpan.FromMilliseconds(50)).UntilAsync(
        AnswersAsync,
        () => $"containerd comes up: {(File.Exists(At("/var/log/containerd.log")) ? Read("/var/log/containerd.log") : "no log")}",
        Cancellation);

    private async Task<bool> AnswersAsync()
    {
        try
        {
            using var containerd = new Containerd.ContainerdClient(At(_socket), "k8s.io");
            await containerd.GetVersionAsync(Cancellation);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
