using System.Globalization;

namespace Peili.Containerd.Configuration;

/// <summary>What a release refuses.</summary>
internal static class Refusals
{
    /// <summary>Why the daemon would not start; null when it would.</summary>
    /// <param name="files">Its configuration, in the order in which it is read.</param>
    /// <param name="version">What the whole is taken for.</param>
    /// <param name="release">The daemon.</param>
    public static Setting<string>? OfDaemon(IReadOnlyList<ConfigurationFile> files, int version, ReleaseNumber release)
    {
        var unknown = version > release.MaxConfigVersion ? files.Last(file => file.Version == version) : FindCrash(files, release);
        if (release.RejectsUnknownConfigVersion && unknown is not null)
        {
            return Refuse(unknown, $"containerd {release} does not support configuration version {unknown.Version}; the latest that it supports is {release.MaxConfigVersion}");
        }

        var root = files.Select(file => file.Version).FirstOrDefault(found => found > 0);
        if (release.RejectsImportOfHigherVersion && files.FirstOrDefault(file => file.Version > root) is { } higher)
        {
            return Refuse(higher, $"containerd {release} does not start if an imported file has a higher version ({higher.Version}) than the root file ({root})");
        }

        return version < 2 ? null : files.Select(file => ShortName(file, release)).FirstOrDefault(refusal => refusal is not null);
    }

    /// <summary>Why the CRI plugin would not load; null when it would.</summary>
    public static Setting<string>? OfCri(ImageSettings images, ReleaseNumber release) => images switch
    {
        { ConfigPath.Value.Length: 0 } => null,
        { Mirrors: [var mirror, ..] } => new(
            "the CRI plugin does not load if both config_path and registry.mirrors are set", mirror.Source),
        { ConfigsWithTls: [var config, ..] } when release.RejectsTlsWithConfigPath => new(
            $"the CRI plugin does not load if both config_path and registry.configs.\"{config.Value}\".tls are set", config.Source),
        _ => null,
    };

    /// <summary>containerd 2.0 to 2.2 bring files without a version to that of the files before them, and crash if they do not know that one, whatever a later file says.</summary>
    private static ConfigurationFile? FindCrash(IReadOnlyList<ConfigurationFile> files, ReleaseNumber release)
    {
        ConfigurationFile? unknown = null;
        foreach (var file in release.CrashesMigratingToUnknownVersion ? files : [])
        {
            if (file.Version <= 1 && unknown is not null)
            {
                return unknown;
            }

            unknown = file.Version <= 1 ? unknown : file.Version > release.MaxConfigVersion ? file : null;
        }

        return null;
    }

    /// <summary>From version 2 on plugins have long names; containerd 1.x insists on it for every table, 2.x for its lists.</summary>
    private static Setting<string>? ShortName(ConfigurationFile file, ReleaseNumber release)
    {
        var isOld = release.RequiresFullPluginNames;
        foreach (var name in file.Strings("disabled_plugins").Concat(file.Strings("required_plugins")))
        {
            if (isOld ? name.Value.Count('.') < 3 : !name.Value.Contains('.') && file.Version > 1)
            {
                return new($"\"{name.Value}\" is no plugin's name in version 2 and newer (such as {PluginNames.Cri}), and containerd does not start", name.Source);
            }
        }

        var table = isOld ? file.Plugins.FirstOrDefault(plugin => plugin.Key.Count('.') < 3) : default;
        return table.Key is null ? null : new(
            string.Create(CultureInfo.InvariantCulture, $"plugins.{table.Key} is a plugin name of version 1, but the configuration is read as version 2, so containerd does not start"),
            new SettingSource(file.Path, table.Value.Position.Line));
    }

    private static Setting<string> Refuse(ConfigurationFile file, string reason) => new(reason, file.VersionSource);
}
