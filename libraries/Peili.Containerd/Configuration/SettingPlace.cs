namespace Peili.Containerd.Configuration;

/// <summary>Where a person must write a setting of the CRI plugin, so that it counts and hides no other.</summary>
/// <param name="File">The host's path of the file; null if containerd has no configuration file yet.</param>
/// <param name="Version">The configuration version whose plugin names count there.</param>
public sealed record SettingPlace(string? File, int Version)
{
    /// <summary>Finds the place for a setting that is now written at <paramref name="source"/>, or nowhere.</summary>
    public static SettingPlace Find(EffectiveConfiguration configuration, SettingSource? source)
    {
        var file = configuration.Files.FirstOrDefault(one => one.Path == source?.File);
        if (configuration.Release.ReplacesPluginTables)
        {
            file ??= FindCriTable(configuration);
        }

        file ??= configuration.Files is [var root, ..] ? root : null;
        if (file is null || !configuration.Release.MigratesEachFile)
        {
            return new SettingPlace(file?.Path, configuration.Version);
        }

        var isVersion1 = file.Version <= 1 && Has(file, PluginNames.CriVersion1);
        return new SettingPlace(file.Path, isVersion1 ? 1 : Math.Max(file.Version, 2));
    }

    /// <summary>Returns the file from which containerd 1 takes all settings of the CRI plugin; null if no file has any.</summary>
    public static ConfigurationFile? FindCriTable(EffectiveConfiguration configuration) =>
        configuration.Files.LastOrDefault(file => Has(file, configuration.Version == 1 ? PluginNames.CriVersion1 : PluginNames.Cri));

    private static bool Has(ConfigurationFile file, string plugin) => file.Plugins.Any(table => table.Key == plugin);
}
