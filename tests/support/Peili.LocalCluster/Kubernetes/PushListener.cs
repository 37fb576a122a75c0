using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A running <c>kubectl peili load --listen</c>, and the clients that push to it.</summary>
public sealed class PushListener : IAsyncDisposable
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    private readonly Process _process;
    private readonly Task<string> _output;
    private readonly Task<string> _errors;

    private PushListener(Process process, Task<string> errors, string address, string login, string folder)
    {
        _process = process;
        _errors = errors;
        _output = process.StandardOutput.ReadToEndAsync();
        Address = address;
        LoginCommand = login;
        ConfigFolder = folder;
    }

    /// <summary>Host and port.</summary>
    public string Address { get; }

    /// <summary>The <c>docker login</c> that the plugin has printed.</summary>
    public string LoginCommand { get; }

    /// <summary>A folder for DOCKER_CONFIG with the same login.</summary>
    public string ConfigFolder { get; }

    /// <summary>Starts the plugin on a free port.</summary>
    public static async Task<PushListener> StartAsync(KubernetesCluster cluster, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var process = cluster.StartPlugin(["load", "--listen", "--port", "0"]);
        try
        {
            var errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
            string login;
            do
            {
                login = await process.StandardOutput.ReadLineAsync(cancellationToken).AsTask().WaitAsync(s_startTimeout, cancellationToken)
                    ?? throw new InvalidOperationException($"the plugin has ended: {await errors}");
            }
            while (!login.Contains("docker login", StringComparison.Ordinal));

            // echo PASSWORD | docker login ADDRESS --username USER
            var words = login.Trim().Split(' ');
            var secret = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{words[7]}:{words[1]}"));
            var config = new JsonObject { ["auths"] = new JsonObject { [words[5]] = new JsonObject { ["auth"] = secret } } };
            var folder = Directory.CreateDirectory(Path.Combine(cluster.Machines.Directory, $"login-{Guid.NewGuid():N}")).FullName;
            await File.WriteAllTextAsync(Path.Combine(folder, "config.json"), config.ToJsonString(), cancellationToken);
            return new PushListener(process, errors, words[5], login, folder);
        }
        catch
        {
            process.Kill(entireProcessTree: true);
            process.Dispose();
            throw;
        }
    }

    /// <summary>Runs crane or skopeo with the login.</summary>
    public Task<CommandResult> RunClientAsync(string program, IEnumerable<string> arguments, CancellationToken cancellationToken) =>
        Command.RunAsync(
            "env",
            [$"DOCKER_CONFIG={ConfigFolder}", $"REGISTRY_AUTH_FILE={ConfigFolder}/config.json", program, .. arguments],
            "",
            cancellationToken);

    /// <summary>Ends the plugin as a user does. Returns what it has printed since the login.</summary>
    public async Task<CommandResult> StopAsync(CancellationToken cancellationToken)
    {
        (await Command.RunAsync("sh", ["-c", $"kill -TERM {_process.Id}"], "", cancellationToken)).OutputOrThrow("kill");
        await _process.WaitForExitAsync(cancellationToken);
        return new CommandResult(_process.ExitCode, await _output, await _errors);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
