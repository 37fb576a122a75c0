using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster;

/// <summary>An earlier release, as <c>scripts/build/build-previous</c> leaves it in the cache: its code, on this machine's .NET.</summary>
/// <param name="Version">Its version, such as 0.1.0.</param>
public sealed record PreviousRelease(string Version)
{
    /// <summary>The version of the last release.</summary>
    public const string Last = "0.8.0";

    /// <summary>The versions of all earlier releases. scripts/test/run-e2e-tests builds them.</summary>
    public static IReadOnlyList<string> Versions { get; } = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", Last];

    /// <summary>The path of its agent.</summary>
    public string Agent => Fetched.At(["releases", Version, "managed-agent", "peili-agent"]);

    /// <summary>The name of its agent's image.</summary>
    public string AgentImage => $"peili.dev/peili-agent:{Version}";

    /// <summary>The OCI archives of agent and operator.</summary>
    public IReadOnlyList<string> Archives => [At("images", "peili-agent.tar"), At("images", "peili-operator.tar")];

    /// <summary>The folder of those archives.</summary>
    public string Images => At("images");

    /// <summary>The path of its kubectl plugin. Only the last release has one.</summary>
    public string Plugin => Fetched.At(["releases", Version, "managed-plugin", "kubectl-peili"]);

    /// <summary>Its folder <c>config</c>.</summary>
    public string Manifests => At("config");

    /// <summary>Its Helm chart.</summary>
    public string Chart => Path.Combine(Manifests, "chart");

    /// <summary>The reason why its agent cannot be started, or null.</summary>
    public string? WhyNoAgent => File.Exists(Agent) ? null : $"{Version} is not built (scripts/build/build-previous {Version} managed)";

    /// <summary>The reason why it cannot be installed, or null.</summary>
    public string? WhyNoImages => Archives.All(File.Exists) ? null : $"{Version} is not built (scripts/build/build-previous {Version} images)";

    private string At(params string[] parts) => Fetched.At(["releases", Version, "managed", .. parts]);
}
