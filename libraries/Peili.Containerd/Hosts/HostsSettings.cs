using Peili.Containerd.Configuration;

namespace Peili.Containerd.Hosts;

/// <summary>What is to stand in certs.d.</summary>
public sealed record HostsSettings
{
    /// <summary>Releases that between them read everything that any release reads.</summary>
    public static IReadOnlyList<ReleaseNumber> AllReleases => HostsBehavior.RepresentativeReleases;

    /// <summary>The registries to write for; with <see cref="HostsDirectory.Default"/> among them, every folder that exists too, for it would hide the default.</summary>
    public required IReadOnlyCollection<string> Registries { get; init; }

    /// <summary>Our hosts, in the order in which containerd is to try them.</summary>
    public required IReadOnlyList<HostEntry> Hosts { get; init; }

    /// <summary>The registry itself, by its name, where it is asked otherwise than by <c>https://name</c>. For files that are not there yet, or replaced.</summary>
    public IReadOnlyDictionary<string, HostEntry> Servers { get; init; } = new Dictionary<string, HostEntry>();

    /// <summary>Whether hosts that are there already are put out of force rather than kept behind ours.</summary>
    public bool ReplaceExisting { get; init; }

    /// <summary>Whether containerd asks the registry itself when none of the hosts has an image.</summary>
    public bool Upstream { get; init; } = true;

    /// <summary>Whether a registry with settings also gets the folder <c>HOST:443</c>, which nerdctl reads before the default.</summary>
    public bool PortAliases { get; init; }

    /// <summary>The containerd releases that are to read the files, the oldest first.</summary>
    public IReadOnlyList<ReleaseNumber> Releases { get; init; } = AllReleases;

    /// <summary>The folders that containerd's <c>config_path</c> names after ours. What they have for a registry would be hidden by our files, and is copied into them.</summary>
    public IReadOnlyList<string> FurtherFolders { get; init; } = [];

    /// <summary>The value of <c>config_path</c> if it is a list that containerd takes for one path; otherwise null.</summary>
    public string? IgnoredList { get; init; }

    /// <summary>All directories that containerd reads; null if they are unknown.</summary>
    public IReadOnlyList<string>? ReadFolders { get; init; }

    /// <summary>The agent's address, if the files in which the platform names it are to stay as they are; otherwise null.</summary>
    public Uri? PlatformAgent { get; init; }

    /// <summary>The command that has these settings.</summary>
    public HostsAuthor Author { get; init; }

    /// <summary>Returns true for a registry on loopback that is not listed: our hosts are not added to its folder.</summary>
    public static bool LeavesAlone(IEnumerable<string> listed, string registry) =>
        HostsDirectory.IsLoopback(registry) && !listed.Contains(registry);

    /// <summary>Our hosts for a registry's file.</summary>
    internal IReadOnlyList<HostEntry> HostsOf(string registry)
    {
        var isCovered = !LeavesAlone(Registries, registry);
        return [.. Hosts.Where(host => host.Registries.Count > 0 ? host.Registries.Contains(registry) : isCovered)];
    }
}
