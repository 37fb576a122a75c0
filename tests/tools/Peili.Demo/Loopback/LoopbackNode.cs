using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;
using Peili.LocalCluster.Upstream;

namespace Peili.Demo.Loopback;

/// <summary>A real containerd and its agent, run as any user. containerd has no CRI and unpacks nothing, because both need root.</summary>
internal sealed class LoopbackNode(string name, Workspace workspace, ContainerdInstallation containerd)
{
    private const int MaxSocketPathBytes = 104;

    private static readonly Poll s_poll = new(TimeSpan.FromSeconds(90), TimeSpan.FromMilliseconds(500));
    private static readonly HttpClient s_client = new(new SocketsHttpHandler { UseProxy = false });

    private Task? _agentExited;

    public string Name => name;

    public IPEndPoint PeerAddress { get; } = FreePort.Find();

    public IPEndPoint OperationsAddress { get; } = FreePort.Find();

    public ContentStore Store => new(PathOf("root/io.containerd.content.v1.content"));

    private string Socket => PathOf("containerd.sock");

    private string HostsDirectory => PathOf("certs.d");

    /// <summary>Starts containerd, with a hosts file that names only the registry.</summary>
    public async Task StartContainerdAsync(IPEndPoint registry, CancellationToken cancellationToken)
    {
        if (Encoding.UTF8.GetByteCount(Socket) > MaxSocketPathBytes)
        {
            throw new InvalidOperationException($"{Socket} is too long for a socket: set TMPDIR to a shorter folder");
        }

        var hosts = Directory.CreateDirectory(Path.Combine(HostsDirectory, UpstreamRegistry.Host)).FullName;
        await File.WriteAllTextAsync(Path.Combine(hosts, "hosts.toml"), $"server = \"http://{registry}\"\n[host]\n", cancellationToken);

        // By default, containerd gives its sockets to root.
        var owner = $"uid = {ReadId("-u")}\ngid = {ReadId("-g")}";
        var configuration =
            $"""
            version = 2
            imports = []
            disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
            [grpc]
            {owner}
            [ttrpc]
            address = {JsonSerializer.Serialize(PathOf("ttrpc.sock"))}
            {owner}
            """;
        await File.WriteAllTextAsync(PathOf("containerd.toml"), configuration, cancellationToken);
        try
        {
            await RunContainerdAsync(containerd.Program, cancellationToken);
        }
        catch (InvalidOperationException) when (RelocatedContainerd.IsNeeded(File.ReadAllText(PathOf("containerd.log"))))
        {
            await RunContainerdAsync(RelocatedContainerd.CopyTo(workspace.Folder, containerd.Program), cancellationToken);
        }
    }

    /// <summary>Starts the agent, which adds itself to the hosts file, and waits until it is ready.</summary>
    public Task StartAgentAsync(IPEndPoint seed, SecurityFiles security, CancellationToken cancellationToken)
    {
        string[] arguments =
        [
            "serve", .. security.Arguments,
            "--node-name", name,
            "--flavor", "kubeadm",
            "--containerd-socket", Socket,
            "--containerd-config", PathOf("containerd.toml"),
            "--hosts-dir", HostsDirectory,
            "--state-path", PathOf("agent"),
            "--registry-address", $"{FreePort.Find()}",
            "--peer-address", $"{PeerAddress}",
            "--advertise-address", $"{PeerAddress}",
            "--ops-address", $"{OperationsAddress}",
            "--seed", $"{seed}",
        ];
        _agentExited = workspace.RunDaemonAsync(PathOf("agent.log"), AgentOptions.DefaultProgram, arguments);
        return WaitAsync(
            async () => (await ReadAsync("/status", cancellationToken)).GetProperty("notReady").ValueKind == JsonValueKind.Null,
            _agentExited,
            "agent",
            cancellationToken);
    }

    /// <summary>Waits until this node finds the image's tag and each of its blobs at the holder, and finds its grant.</summary>
    public async Task WaitAnnouncedAsync(LoopbackNode holder, PushedImage image, CancellationToken cancellationToken)
    {
        foreach (var reference in image.References)
        {
            await s_poll.UntilAsync(
                async () => (await ReadAsync($"/locate?ref={reference}", cancellationToken)).IsAnnouncedBy(holder.Name),
                () => $"{name} finds {reference} on {holder.Name}\n{File.ReadAllText(PathOf("agent.log"))}",
                cancellationToken);
        }

        await s_poll.UntilAsync(
            async () => !(await ReadAsync($"/copies?ref={image.ByTag}", cancellationToken)).LacksGrant(),
            () => $"{name} finds a grant for {image.ByTag}",
            cancellationToken);
    }

    public async Task<PullResult> PullAsync(string reference, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        var result = await RunCtrAsync(["content", "fetch", "--hosts-dir", HostsDirectory, reference], cancellationToken);
        return new PullResult(result.ExitCode == 0 ? null : result.Error, Stopwatch.GetElapsedTime(start), ImageId: "");
    }

    /// <summary>Reads JSON from the agent's listener for operations.</summary>
    /// <exception cref="InvalidOperationException">The agent has ended. The message has the end of its log.</exception>
    public async Task<JsonElement> ReadAsync(string pathAndQuery, CancellationToken cancellationToken)
    {
        try
        {
            var uri = new Uri($"http://{OperationsAddress}{pathAndQuery}");
            return JsonElement.Parse(await s_client.GetStringAsync(uri, cancellationToken));
        }
        catch (HttpRequestException exception) when (_agentExited is { IsCompleted: true })
        {
            var log = string.Join('\n', EndedPrograms.EndOf(File.ReadLines(PathOf("agent.log"))));
            throw new InvalidOperationException($"the agent of {name} has ended:\n{log}", exception);
        }
    }

    private static string ReadId(string option) => Command.Run("id", [option]).OutputOrThrow("id").Trim();

    private Task RunContainerdAsync(string program, CancellationToken cancellationToken)
    {
        var exited = workspace.RunDaemonAsync(
            PathOf("containerd.log"),
            program,
            ["--config", PathOf("containerd.toml"), "--root", PathOf("root"), "--state", PathOf("state"), "--address", Socket]);
        return WaitAsync(
            async () => Path.Exists(Socket) && (await RunCtrAsync(["version"], cancellationToken)).ExitCode == 0,
            exited,
            "containerd",
            cancellationToken);
    }

    private Task<CommandResult> RunCtrAsync(string[] arguments, CancellationToken cancellationToken) => Command.RunAsync(
        containerd.Ctr, ["--address", Socket, "--namespace", "k8s.io", "--timeout", "2m", .. arguments], "", cancellationToken);

    private Task WaitAsync(Func<Task<bool>> isReady, Task exited, string daemon, CancellationToken cancellationToken) =>
        s_poll.UntilReadyAsync(
            isReady,
            () => exited.IsCompleted,
            () => $"{name}: {daemon} did not start:\n{File.ReadAllText(PathOf($"{daemon}.log"))}",
            cancellationToken);

    private string PathOf(string file) => Path.Combine(workspace.Folder, name, file);
}
