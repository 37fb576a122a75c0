using System.Text.RegularExpressions;

namespace Peili.Flavors;

/// <summary>Properties of a finding's remedy that hold on every flavor.</summary>
public static partial class FindingRemedies
{
    /// <summary>Returns true if the remedy changes what containerd reads only at its start.</summary>
    public static bool RequiresRestart(this Finding finding) => finding
        is Finding.ConfigPathUnset or Finding.ConfigPathList or Finding.LayersDiscarded or Finding.LegacyMirrors or Finding.LegacyTls
        or Finding.LazySnapshotter or Finding.EmbeddedRegistry or Finding.CriDisabled or Finding.CriNotLoaded or Finding.VersionMixing
        or Finding.EditedSinceStart;

    /// <summary>Returns true if <c>peili-agent remediate</c>, as the operator runs it, repairs the finding.</summary>
    public static bool IsRemediable(this Finding finding) => finding
        is Finding.ConfigPathUnset or Finding.ConfigPathList or Finding.LayersDiscarded or Finding.CriDisabled or Finding.EditedSinceStart
        or Finding.VersionMixing;

    /// <summary>Returns true if another finding's remedy can take containerd down while the configuration has this one.</summary>
    public static bool EndangersRestart(this Finding finding) => finding
        is Finding.LegacyMirrors or Finding.LegacyTls or Finding.ConfigurationInvalid;

    /// <summary>Returns true if a person must remove the finding first, because other remedies harm or fail beside it.</summary>
    public static bool IsObstacle(this Finding finding) => finding.EndangersRestart() || finding
        is Finding.ConfigurationNotVisible or Finding.ConfigurationUnmanaged or Finding.ContentPathNotMounted
        or Finding.HostsDirectoryShared or Finding.HostsDirectoryReadOnly or Finding.DropInOutdated;

    /// <summary>Removes the advice to run <c>peili-agent remediate</c>, for users of kubectl: their nodes lack that program.</summary>
    public static string WithoutAgentCommand(string remedy) => AgentCommand().Replace(remedy, "");

    [GeneratedRegex(@" Or run peili-agent remediate[^.]*\.", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex AgentCommand();
}
