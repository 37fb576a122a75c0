using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A version of Helm.</summary>
/// <param name="Version">Its first number.</param>
public sealed record Helm(string Version)
{
    private readonly Client _client = new($"helm-{Version}", "helm");

    /// <summary>The last Helm 3 that was fetched.</summary>
    public static Helm Three { get; } = new("3");

    /// <summary>The last Helm 4 that was fetched.</summary>
    public static Helm Four { get; } = new("4");

    /// <summary>Says in one line why it is not to be had, or null.</summary>
    public string? WhyNot => _client.WhyNot;

    /// <summary>The program.</summary>
    public string Program => _client.Program;

    /// <summary>Runs it.</summary>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="cancellationToken">Kills it.</param>
    /// <param name="kubeConfig">The cluster; null for none. What Helm remembers of a cluster goes where this file is.</param>
    /// <param name="input">What it reads where an argument is "-".</param>
    public Task<CommandResult> RunAsync(IEnumerable<string> arguments, CancellationToken cancellationToken, string? kubeConfig = null, string input = "")
    {
        var memory = kubeConfig is null ? "/nonexistent" : Path.Combine(Path.GetDirectoryName(kubeConfig)!, "helm");
        return Command.RunAsync("env", [$"KUBECONFIG={kubeConfig ?? "/dev/null"}", $"KUBECACHEDIR={memory}", Program, .. arguments], input, cancellationToken);
    }

    /// <inheritdoc/>
    public override string ToString() => Version;
}
