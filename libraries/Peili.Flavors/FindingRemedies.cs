namespace Peili.Flavors;

/// <summary>Properties of a finding's remedy that hold on every flavor.</summary>
public static class FindingRemedies
{
    /// <summary>Returns true if the remedy changes what containerd reads only at its start.</summary>
    public static bool RequiresRestart(this Finding finding) => finding
        is Finding.ConfigPathUnset or Finding.ConfigPathList or Finding.LayersDiscarded or Finding.LegacyMirrors or Finding.LegacyTls
        or Finding.LazySnapshotter or Finding.EmbeddedRegistry or Finding.CriDisabled or Finding.CriNotLoaded or Finding.VersionMixing
        or Finding.EditedSinceStart;
}
