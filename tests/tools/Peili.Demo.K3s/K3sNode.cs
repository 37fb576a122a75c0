using DotNet.Testcontainers.Containers;

namespace Peili.Demo.K3s;

/// <summary>A container that runs k3s.</summary>
/// <param name="Name">The name of its Node.</param>
/// <param name="Container">The container.</param>
/// <param name="DataDirectory">Its <c>--data-dir</c>.</param>
internal sealed record K3sNode(string Name, IContainer Container, string DataDirectory)
{
    /// <summary>The default of <c>--data-dir</c>.</summary>
    internal const string DefaultDataDirectory = "/var/lib/rancher/k3s";

    /// <summary>The folder of containerd's hosts files.</summary>
    internal string HostsFolder => $"{DataDirectory}/agent/etc/containerd/certs.d";

    /// <summary>Starts k3s. Testcontainers alone would wait an hour for the server.</summary>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(ClusterState.Deadline);
        try
        {
            await Container.StartAsync(deadline.Token);
        }
        catch (Exception exception) when (exception is OperationCanceledException or TimeoutException
            && !cancellationToken.IsCancellationRequested)
        {
            var (output, error) = await Container.GetLogsAsync(ct: cancellationToken);
            var log = string.Join('\n', (output + error).Split('\n').TakeLast(20));
            throw new TimeoutException($"k3s did not start on {Name}:\n{log}", exception);
        }
    }

    /// <summary>Runs a program on the node, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed; the message has its output.</exception>
    internal async Task<string> RunAsync(CancellationToken cancellationToken, params string[] command)
    {
        var result = await Container.ExecAsync(command, cancellationToken);
        return result.ExitCode == 0
            ? result.Stdout
            : throw new InvalidOperationException($"{string.Join(' ', command)}: {result.Stderr}{result.Stdout}");
    }
}
