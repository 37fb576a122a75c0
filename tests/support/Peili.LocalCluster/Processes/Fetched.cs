namespace Peili.LocalCluster.Processes;

/// <summary>What scripts fetch or build once for all checkouts, in the user's cache.</summary>
public static class Fetched
{
    private static readonly string s_root = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } given
            ? given
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "peili");

    /// <summary>A folder or file below it.</summary>
    public static string At(params ReadOnlySpan<string> path) => Path.Combine([s_root, .. path]);

    /// <summary>Why a script could not, in one line; null when it was not run, or could.</summary>
    /// <param name="folder">Where the result would be.</param>
    public static string? WhyNot(string folder) => $"{folder}.unavailable" is var reason && File.Exists(reason) ? File.ReadAllText(reason).Trim() : null;
}
