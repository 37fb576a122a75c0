using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>How a node's containerd reads hosts.toml files.</summary>
/// <param name="Releases">The releases that it can be, the oldest first.</param>
/// <param name="Folders">The folders that its <c>config_path</c> names; none if it reads no hosts.toml.</param>
/// <param name="FurtherFolders">Those of them after the one that we write to.</param>
internal sealed record HostsReading(IReadOnlyList<ReleaseNumber> Releases, IReadOnlyList<string> Folders, IReadOnlyList<string> FurtherFolders)
{
    /// <summary>The first configuration version that containerd 1 refuses.</summary>
    private const int FirstOfContainerd2 = 3;

    /// <summary>The value of <c>config_path</c> if it is a list that all of the releases take for one path; otherwise null.</summary>
    public string? IgnoredList { get; init; }

    /// <summary>
    /// The same for a node of a flavor. k3s and RKE2 bring a containerd of their own, whether or not its version is known.
    /// </summary>
    public HostsReading On(string? flavor) =>
        flavor is "k3s" or "rke2" ? this with { Releases = [.. Releases.Select(release => release with { IsK3s = true })] } : this;

    /// <summary>Reads it from containerd's configuration.</summary>
    /// <param name="host">The host.</param>
    /// <param name="configFile">containerd's configuration file.</param>
    /// <param name="hostsDirectory">The folder that we write to.</param>
    /// <param name="release">The release; null if it is unknown. Then a folder counts if any release reads it.</param>
    /// <param name="platformDropIns">As for <see cref="ConfigurationReader.Read"/>.</param>
    public static HostsReading Find(HostRoot host, string configFile, string hostsDirectory, ReleaseNumber? release, string? platformDropIns = null)
    {
        var read = (release is { } known ? [known] : HostsSettings.AllReleases)
            .Select(candidate => (Release: candidate, Configuration: Read(host, configFile, candidate, platformDropIns))).ToArray();
        if (release is null && read.Any(one => one.Configuration?.Files is [{ Version: >= FirstOfContainerd2 }, ..]))
        {
            read = [.. read.Where(one => one.Release.MaxConfigVersion >= FirstOfContainerd2)];
        }

        string[][] folders = [.. read.Select(one => one.Configuration?.Images is { } images && images.ReadsHosts(one.Release) ? images.HostsDirectories.ToArray() : [])];
        return new HostsReading(
            [.. read.Select(one => one.Release)],
            [.. folders.SelectMany(list => list).Distinct(StringComparer.Ordinal)],
            [.. folders.SelectMany(list => list.SkipWhile(folder => !host.IsSame(folder, hostsDirectory)).Skip(1)).Distinct(StringComparer.Ordinal)])
        {
            IgnoredList = read.Select(one => one.Configuration?.Images.ListIgnoredBy(one.Release)).Distinct().ToList() is [var ignored]
                ? ignored
                : null,
        };
    }

    /// <summary>Null if the release does not start with this file; `check` names the line.</summary>
    private static EffectiveConfiguration? Read(HostRoot host, string configFile, ReleaseNumber release, string? platformDropIns)
    {
        try
        {
            return ConfigurationReader.Read(host, configFile, release, platformDropIns);
        }
        catch (ConfigurationException)
        {
            return null;
        }
    }
}
