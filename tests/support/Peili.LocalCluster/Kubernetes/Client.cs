using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A program that others write and users run against Peili, where scripts/setup/fetch-clients puts it.</summary>
/// <param name="Name">As the script has it.</param>
/// <param name="File">The name of the program.</param>
public sealed record Client(string Name, string File)
{
    /// <summary>go-containerregistry's.</summary>
    public static Client Crane { get; } = new("crane", "crane");

    /// <summary>For any artifact.</summary>
    public static Client Oras { get; } = new("oras", "oras");

    /// <summary>Flux's command.</summary>
    public static Client Flux { get; } = new("flux", "flux");

    /// <summary>Argo CD's command, which is also each of its servers. Only <c>make test-all</c> fetches it.</summary>
    public static Client ArgoCd { get; } = new("argocd", "argocd");

    /// <summary>The cache of Argo CD. Only <c>make test-all</c> fetches it.</summary>
    public static Client Redis { get; } = new("redis", "redis-server");

    /// <summary>Where it is, or would be.</summary>
    public string Program => Fetched.At("clients", Name, File);

    /// <summary>Says in one line why it is not to be had, or null.</summary>
    public string? WhyNot => System.IO.File.Exists(Program) ? null
        : Fetched.WhyNot(Fetched.At("clients", Name)) ?? $"{Name} is not on this machine (make setup)";

    /// <inheritdoc/>
    public override string ToString() => Name;
}
