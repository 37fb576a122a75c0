using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Configuration;

namespace Peili.Kubectl.Common.Agents;

/// <summary>
/// kubectl's port-forward to one pod, for as long as this is not disposed. Agents listen on their node's loopback, which nothing else reaches; docs/architecture.md says
/// why it is kubectl that forwards.
/// </summary>
internal sealed class PortForward : IAsyncDisposable
{
    private const string Announcement = "Forwarding from 127.0.0.1:";
    private const int MostText = 4096;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    private readonly Process _process;
    private readonly StringBuilder _errors = new();
    private Task _draining = Task.CompletedTask;

    private PortForward(Process process)
    {
        _process = process;
        process.ErrorDataReceived += (_, line) =>
        {
            lock (_errors)
            {
                if (line.Data is { } text && _errors.Length < MostText)
                {
                    _errors.Append(_errors.Length > 0 ? "; " : "").Append(text);
                }
            }
        };
        process.BeginErrorReadLine();
    }

    /// <summary>The port of this machine's loopback that leads to the pod's.</summary>
    public int LocalPort { get; private set; }

    /// <summary>True if kubectl has ended. Another program may then have the port.</summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>What kubectl complained about so far; empty for nothing.</summary>
    public string Errors
    {
        get
        {
            lock (_errors)
            {
                return _errors.ToString();
            }
        }
    }

    /// <summary>Begins to forward.</summary>
    /// <exception cref="AgentException">kubectl is not there, or refused, or did not begin in time.</exception>
    public static async Task<PortForward> OpenAsync(Installation installation, string pod, int port, CancellationToken cancellationToken)
    {
        // A list of allowed credential plugins has the user's own, and not the shell that passes a login on.
        using var login = Kuberc.RestrictsPlugins(Kuberc.Location)
            ? null
            : await KubectlLogin.CreateAsync(installation.Configuration, cancellationToken);
        string[] arguments =
        [
            .. login is null ? installation.KubectlArguments : ["--kubeconfig", login.KubeConfigPath],
            "--namespace", installation.Namespace, "port-forward", "--address", "127.0.0.1", $"pod/{pod}",
            string.Create(CultureInfo.InvariantCulture, $":{port}"),
        ];
        var forward = new PortForward(Start(arguments, login));
        try
        {
            forward.LocalPort = await forward.ReadPortAsync(pod, cancellationToken);

            // kubectl prints a line for each connection, and would stop at a full pipe.
            forward._draining = forward._process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
            return forward;
        }
        catch
        {
            await forward.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync(CancellationToken.None);
        await _draining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process.Dispose();
    }

    private static Process Start(IEnumerable<string> arguments, KubectlLogin? login)
    {
        var start = new ProcessStartInfo("kubectl", arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in login?.Variables ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception exception)
        {
            throw new AgentException($"cannot run kubectl ({exception.Message}), which must be on the PATH to forward the port of the agent", exception);
        }
    }

    private async Task<int> ReadPortAsync(string pod, CancellationToken cancellationToken)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(s_patience);
        try
        {
            while (await _process.StandardOutput.ReadLineAsync(bound.Token) is { } line)
            {
                if (line.StartsWith(Announcement, StringComparison.Ordinal)
                    && int.TryParse(line[Announcement.Length..].Split(' ')[0], CultureInfo.InvariantCulture, out var local))
                {
                    return local;
                }
            }

            await _process.WaitForExitAsync(bound.Token);
            var cause = Errors.Length > 0 ? Errors : $"exit status {_process.ExitCode}";
            var advice = MissingPermission.Advise(cause) is { } permission ? $". {permission}" : "";
            throw new AgentException($"kubectl port-forward to pod {pod} ended: {cause}{advice}");
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new AgentException($"kubectl port-forward to pod {pod} did not start within {s_patience.TotalSeconds:0} s{(Errors.Length > 0 ? $": {Errors}" : "")}", exception);
        }
    }
}
