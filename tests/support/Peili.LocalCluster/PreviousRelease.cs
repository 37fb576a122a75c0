using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster;

/// <summary>The last release, as <c>scripts/build/build-previous</c> leaves it in the cache: its code, on this machine's .NET.</summary>
public static class PreviousRelease
{
    /// <summary>Its version. <c>scripts/build/build-previous</c> names the same one.</summary>
    public const string Version = "0.9.0";

    private const string NotBuilt = $"{Version} is not built (scripts/build/build-previous)";

    /// <summary>The path of its agent.</summary>
    public static string Agent => PathOfProgram("peili-agent");

    /// <summary>The path of its kubectl plugin.</summary>
    public static string Plugin => PathOfProgram("kubectl-peili");

    /// <summary>The name of its agent's image.</summary>
    public static string AgentImage => $"peili.dev/peili-agent:{Version}";

    /// <summary>The OCI archives of agent and operator.</summary>
    public static IReadOnlyList<string> Archives => [At("images", "peili-agent.tar"), At("images", "peili-operator.tar")];

    /// <summary>The folder of those archives.</summary>
    public static string Images => At("images");

    /// <summary>Its folder <c>config</c>.</summary>
    public static string Manifests => At("config");

    /// <summary>Its Helm chart.</summary>
    public static string Chart => Path.Combine(Manifests, "chart");

    /// <summary>The reason why its agent cannot be started, or null.</summary>
    public static string? WhyNoAgent => File.Exists(Agent) ? null : NotBuilt;

    /// <summary>The reason why it cannot be installed, or null.</summary>
    public static string? WhyNoImages => Archives.All(File.Exists) ? null : NotBuilt;

    /// <summary>Returns the path of <c>peili-agent</c>, <c>peili-operator</c> or <c>kubectl-peili</c>.</summary>
    public static string PathOfProgram(string name) => At("programs", name);

    private static string At(params string[] parts) => Fetched.At(["releases", Version, .. parts]);
}
