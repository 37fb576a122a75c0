using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Peili.LocalCluster.Processes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Containers;

/// <summary>A cluster whose nodes are Docker containers of the same names. It pulls its own images from the internet.</summary>
internal abstract class DockerCluster(Site site) : IWalkCluster
{
    /// <summary>The path on a node at which Go's programs find the certificate of the site's authority.</summary>
    protected const string AuthorityPath = "/etc/ssl/certs/walk.crt";

    // Its standard input ends with this process, also after a crash.
    private const string Keeper =
        """
        trap '' HUP INT TERM
        cat >/dev/null
        docker ps --all --quiet --filter "network=$0" | xargs --no-run-if-empty docker rm --force --volumes
        docker network rm "$0"
        """;

    private Process? _keeper;
    private TlsFront? _front;

    public abstract string Flavor { get; }

    public abstract IReadOnlyList<string> Nodes { get; }

    public bool NeedsRemedy => false;

    public abstract string HostsFolder { get; }

    public string Registry => _front!.EndPoint.ToString();

    /// <summary>The name of the cluster and of its Docker network. It lacks "peili", which the walk looks for after the removal.</summary>
    protected string Name => $"walk-{site.Cluster.Id}";

    protected Site Site => site;

    public static string? WhyNot(params string[] programs)
    {
        if (programs.FirstOrDefault(program => Tools.TryFind(program) is null) is { } missing)
        {
            return $"not installed: {missing}";
        }

        var engine = Command.Run("docker", ["version"]);
        return engine.ExitCode == 0 ? null : $"Docker does not respond: {engine.Error.Trim()}";
    }

    public async Task<string> StartAsync()
    {
        _keeper = Command.Start("sh", ["-c", Keeper, Name]);
        await DockerAsync("network", "create", Name);
        var gateway = await DockerAsync("network", "inspect", Name, "--format", "{{(index .IPAM.Config 0).Gateway}}");
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Parse(gateway), 0));
        listener.Listen();
        _front = new TlsFront(site, listener);
        return await SetUpAsync();
    }

    public Task<CommandResult> RunAsync(string node, string script) => site.RunAsync("docker", ["exec", node, "sh", "-ec", script]);

    public Task RebootAsync(string node) => DockerAsync("restart", node);

    public async Task<string> ReadLogsAsync(string node)
    {
        var logs = await Site.RunQuietlyAsync("docker", LogArgumentsOf(node));
        return logs.Output + logs.Error;
    }

    public async ValueTask DisposeAsync()
    {
        await (_front?.DisposeAsync() ?? ValueTask.CompletedTask);
        using var keeper = _keeper;
        if (keeper is not null)
        {
            keeper.StandardInput.Close();
            await keeper.WaitForExitAsync(CancellationToken.None).WaitAsync(Site.Deadline, CancellationToken.None);
        }
    }

    /// <summary>Starts the nodes in the network. Returns the administrator's kubeconfig, for programs of this machine.</summary>
    protected abstract Task<string> SetUpAsync();

    /// <summary>Returns the arguments with which docker prints a node's logs.</summary>
    protected abstract string[] LogArgumentsOf(string node);

    protected async Task<string> DockerAsync(params string[] arguments) =>
        (await site.RunAsync("docker", arguments)).OutputOrThrow($"docker {arguments[0]}").Trim();
}
