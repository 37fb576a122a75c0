using System.Diagnostics;
using Peili.LocalCluster.Processes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>A dockerd with an empty store and no network of its own. It ends with its standard input, and leaves nothing.</summary>
internal sealed class OwnDocker : IAsyncDisposable
{
    /// <summary>With a /run of its own it starts its own containerd. Its PID namespace ends with this script.</summary>
    private const string Script =
        """
        mount -t tmpfs none /run
        echo {} >/run/daemon.json
        dockerd --config-file=/run/daemon.json --host="unix://$0/socket" --data-root=/run/data --storage-driver=vfs --bridge=none \
            --iptables=false --ip6tables=false --ip-forward=false --ip-masq=false </dev/null >"$0/log" 2>&1 &
        read -r _
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("peili-docker-").FullName;
    private readonly Process _guard;

    private OwnDocker() => _guard = Command.Start("unshare", ["--mount", "--pid", "--fork", "--mount-proc", "sh", "-ec", Script, _folder]);

    public static bool IsInstalled => Tools.TryFind("dockerd") is not null && Tools.TryFind("docker") is not null;

    public static OwnDocker Start() => new();

    /// <summary>Waits for the daemon, and runs a script whose docker uses it. Returns the output.</summary>
    public async Task<string> RunAsync(string script)
    {
        await RealCluster.IsTrueAsync(async () => (await ShellAsync("docker info")).ExitCode == 0, "dockerd starts");
        return (await ShellAsync(script)).OutputOrThrow(script);
    }

    public async ValueTask DisposeAsync()
    {
        _guard.StandardInput.Close();
        await _guard.WaitForExitAsync();
        _guard.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<CommandResult> ShellAsync(string script) => Command.RunAsync(
        "env",
        [$"DOCKER_HOST=unix://{_folder}/socket", $"DOCKER_CONFIG={_folder}", "sh", "-ec", script],
        "",
        TestContext.Current.CancellationToken);
}
