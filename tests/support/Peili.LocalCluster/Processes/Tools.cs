namespace Peili.LocalCluster.Processes;

/// <summary>Finds programs, also in the system directories that are missing from an ordinary user's PATH.</summary>
public static class Tools
{
    /// <summary>PATH for the programs a cluster starts.</summary>
    internal static string SearchPath { get; } =
        $"{Environment.GetEnvironmentVariable("PATH")}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Returns the path of a program; null if it is not installed.</summary>
    public static string? TryFind(string program) =>
        SearchPath.Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(directory => Path.Combine(directory, program)) // which is program alone, if that is an absolute path
            .FirstOrDefault(File.Exists);

    /// <exception cref="FileNotFoundException">There is no such program.</exception>
    internal static string Find(string program) =>
        TryFind(program) ?? throw new FileNotFoundException($"{program} is not installed (scripts/setup/install-packages)");
}
