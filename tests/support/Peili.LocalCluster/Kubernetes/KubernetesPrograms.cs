using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Where Kubernetes' programs are.</summary>
/// <param name="folder">What PEILI_KUBERNETES names: a release of the user's own. Programs of two releases are never mixed; null or empty for none.</param>
/// <param name="cache">Where scripts/setup/fetch-kubernetes puts programs.</param>
internal sealed class KubernetesPrograms(string? folder, string cache)
{
    private const string Variable = "PEILI_KUBERNETES";
    private const string OldestRelease = "1.20";

    // Those that scripts/setup/fetch-kubernetes fetches; where it can fetch none, scripts/setup/build-kubernetes makes the last.
    private static readonly string[] s_releases = ["1.34", OldestRelease];

    // What a folder with a release of Kubernetes may lack: these go with each.
    private static readonly string[] s_companions = ["etcd", "kubectl", "busybox"];

    /// <summary>Those that tests run when nothing is said: the newest.</summary>
    internal static KubernetesPrograms Here { get; } = new(
        Environment.GetEnvironmentVariable(Variable),
        s_releases.Select(CacheFolder).FirstOrDefault(folder => File.Exists(Path.Combine(folder, "kube-apiserver"))) ?? CacheFolder(OldestRelease));

    /// <summary>Those of the oldest release that is supported.</summary>
    internal static KubernetesPrograms Oldest { get; } = new(null, CacheFolder(OldestRelease));

    /// <summary>The path of a program; where there is none, that at which it is missing.</summary>
    internal string Find(string program) => TryFind(program) ?? Path.Combine(cache, program);

    /// <summary>The path of a program; null where there is none.</summary>
    internal string? TryFind(string program)
    {
        string[] folders = folder is not { Length: > 0 } ? [cache] : s_companions.Contains(program) ? [folder, cache] : [folder];
        return folders.Select(place => Path.GetFullPath(Path.Combine(place, program))).FirstOrDefault(File.Exists)
            ?? (program is "etcd" or "kubectl" ? Tools.TryFind(program) : null);
    }

    /// <summary>Says in one line which of some programs are missing, or null.</summary>
    internal string? WhyNot(params IEnumerable<string> programs)
    {
        var missing = string.Join(", ", programs.Where(program => TryFind(program) is null));
        return missing.Length == 0 ? null
            : folder is { Length: > 0 } ? $"{Variable} is {folder}, which lacks {missing}"
            : Fetched.WhyNot(cache) ?? $"not on this machine: {missing} (make setup, or {Variable})";
    }

    private static string CacheFolder(string release) => Fetched.At("kubernetes", release);
}
