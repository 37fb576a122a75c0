using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster;

/// <summary>An earlier release, as <c>scripts/build-previous</c> leaves it in the cache.</summary>
/// <param name="Version">Its version, such as 0.1.0.</param>
public sealed record PreviousRelease(string Version)
{
    /// <summary>The path of its agent.</summary>
    public string Agent => Fetched.At("releases", Version, "peili-agent");

    /// <summary>The name of its agent's image.</summary>
    public string AgentImage => $"peili.dev/peili-agent:{Version}";

    /// <summary>The OCI archives of agent and operator.</summary>
    public IReadOnlyList<string> Archives =>
        [Fetched.At("releases", Version, "images", "peili-agent.tar"), Fetched.At("releases", Version, "images", "peili-operator.tar")];

    /// <summary>Its folder <c>config</c>.</summary>
    public string Manifests => Fetched.At("releases", Version, "config");

    /// <summary>Its Helm chart.</summary>
    public string Chart => Path.Combine(Manifests, "chart");

    /// <summary>The reason why it cannot be used, or null.</summary>
    public string? WhyNot => Archives.Append(Agent).All(File.Exists)
        ? null
        : $"{Version} is not built (scripts/build-previous {Version} images)";
}
