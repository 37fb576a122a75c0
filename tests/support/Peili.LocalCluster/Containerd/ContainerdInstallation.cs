using System.Collections.Concurrent;
using System.Globalization;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Containerd;

/// <summary>
/// Where the programs of one containerd version are on this machine. Those in the folder that PEILI_CONTAINERD names stand in for the release of
/// their line: 1.6, 1.7, or 2.1 for every later one. The other releases are those at hand.
/// </summary>
/// <param name="Program">The daemon.</param>
/// <param name="Ctr">Its command line, of the same version.</param>
public sealed record ContainerdInstallation(string Program, string Ctr)
{
    private const string Variable = "PEILI_CONTAINERD";
    private static readonly ConcurrentDictionary<ContainerdRelease, ContainerdInstallation?> Known = new();
    private static readonly Lazy<(ContainerdInstallation? Installation, string? WhyNot)> s_named = new(() => ReadNamed(Environment.GetEnvironmentVariable(Variable)));

    /// <summary>The line of the release that PEILI_CONTAINERD names; null when it names none.</summary>
    public static ContainerdRelease? Named => s_named.Value.Installation is { } named ? LineOf(named.Version) : null;

    /// <summary>What it calls its version, as in <c>1.6.20~ds1</c>.</summary>
    public string Version { get; } = ReadVersion(Program);

    /// <summary>PATH for the daemon, on which its own shim comes first.</summary>
    internal string SearchPath => $"{Path.GetDirectoryName(Program)}:{Tools.SearchPath}";

    /// <summary>Says in one line why this version cannot be run here, or null.</summary>
    public static string? WhyNot(ContainerdRelease release)
    {
        // Whoever names a containerd does not want to see others tested in its place.
        if (s_named.Value.WhyNot is { } wrong)
        {
            return wrong;
        }

        if (TryFind(release) is not null)
        {
            return null;
        }

        return Fetched.WhyNot(FolderOf(release)) ?? $"containerd {VersionOf(release)} is not on this machine (scripts/setup/fetch-containerd, or {Variable})";
    }

    /// <summary>The programs of a version.</summary>
    /// <exception cref="FileNotFoundException">This machine does not have it.</exception>
    public static ContainerdInstallation Find(ContainerdRelease release) =>
        TryFind(release) ?? throw new FileNotFoundException(WhyNot(release));

    /// <summary>The programs in a folder, or why there are none, in one line; neither for no folder.</summary>
    internal static (ContainerdInstallation? Installation, string? WhyNot) ReadNamed(string? folder)
    {
        if (folder is not { Length: > 0 })
        {
            return (null, null);
        }

        var (program, ctr) = (Path.GetFullPath(Path.Combine(folder, "containerd")), Path.GetFullPath(Path.Combine(folder, "ctr")));
        if (!File.Exists(program) || !File.Exists(ctr))
        {
            return (null, $"{Variable} is {folder}, which lacks {(File.Exists(program) ? "ctr" : "containerd")}");
        }

        var installation = new ContainerdInstallation(program, ctr);
        return LineOf(installation.Version) is null
            ? (null, $"{Variable} is {folder}, whose containerd is {installation.Version}: 1.6 is the first that the tests know")
            : (installation, null);
    }

    /// <summary>The release that stands for a version's line; null for one before 1.6.</summary>
    internal static ContainerdRelease? LineOf(string version) => version.TrimStart('v').Split('.') switch
    {
        ["1", "6", ..] => ContainerdRelease.V1_6,
        ["1", "7", ..] => ContainerdRelease.V1_7,
        [var major, _, ..] when int.TryParse(major, CultureInfo.InvariantCulture, out var number) && number >= 2 => ContainerdRelease.V2_1,
        _ => null,
    };

    private static string FolderOf(ContainerdRelease release) => Fetched.At("containerd", VersionOf(release));

    private static string VersionOf(ContainerdRelease release) =>
        release switch
        {
            ContainerdRelease.V1_6 => "1.6",
            ContainerdRelease.V1_7 => "1.7",
            _ => "2.1",
        };

    private static ContainerdInstallation? TryFind(ContainerdRelease release) => Known.GetOrAdd(release, Search);

    private static ContainerdInstallation? Search(ContainerdRelease release)
    {
        if (Named == release)
        {
            return s_named.Value.Installation;
        }

        var directory = Path.Combine(FolderOf(release), "usr", "bin");
        if (File.Exists(Path.Combine(directory, "containerd")))
        {
            return new ContainerdInstallation(Path.Combine(directory, "containerd"), Path.Combine(directory, "ctr"));
        }

        return Tools.TryFind("containerd") is { } program && Tools.TryFind("ctr") is { } ctr
            && new ContainerdInstallation(program, ctr) is var installed && LineOf(installed.Version) == release
            ? installed
            : null;
    }

    // "containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u1"
    private static string ReadVersion(string program)
    {
        var output = Command.Run(program, ["--version"]).Output;
        return output.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, var version, ..] ? version.Trim() : "of no version";
    }
}
