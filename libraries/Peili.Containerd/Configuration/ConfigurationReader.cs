using Peili.Containerd.Hosts;
using Peili.Containerd.Toml;

namespace Peili.Containerd.Configuration;

/// <summary>Reads containerd's configuration as a release of it would, without running anything.</summary>
public static class ConfigurationReader
{
    /// <summary>Reads the root file and what it imports.</summary>
    /// <param name="host">The host.</param>
    /// <param name="path">The root file; it may be absent.</param>
    /// <param name="release">The release whose rules count.</param>
    /// <param name="platformDropIns">The folder whose files a platform puts into the root file that it writes when it starts; null where nobody does. Does not count for a root file of the administrator's own.</param>
    /// <exception cref="ConfigurationException">A file cannot be read or is not TOML; the message names file, line and column.</exception>
    public static EffectiveConfiguration Read(HostRoot host, string path, ReleaseNumber release, string? platformDropIns = null)
    {
        var isPlatforms = platformDropIns is not null && K0sDropIn.IsManaged(host.At(path));
        var files = isPlatforms ? ConfigurationFiles.LoadDropIns(host, path, platformDropIns!, release) : ConfigurationFiles.Load(host, path, release);
        var plugins = MergedPlugins.Merge(files, release, isPlatforms);
        var isOld = !release.HasCriImagesPlugin;
        var isVersion1 = isOld && plugins.Version == 1;
        var criPlugin = isVersion1 ? PluginNames.CriVersion1 : PluginNames.Cri;
        var imageTable = plugins[isOld ? criPlugin : PluginNames.CriImages];
        var images = isOld ? ImageSettings.FromCri(imageTable) : ImageSettings.FromImages(imageTable);
        images = WithDefaultConfigPath(images, release);
        var metadata = plugins[isVersion1 ? PluginNames.MetadataVersion1 : PluginNames.Metadata];
        return new EffectiveConfiguration
        {
            Release = release,
            Files = files,
            Version = plugins.Version,
            Images = images,
            LegacyRegistries = new LegacyRegistries(imageTable?.Table("registry"), release),
            IgnoredConfigPaths = [.. files.SelectMany(ConfigPathsIn).Where(found => found.Source != images.ConfigPath.Source)],
            DisabledPlugins = [.. files.SelectMany(file => file.Strings("disabled_plugins"))],
            SharingPolicy = metadata?.Text("content_sharing_policy") is { Value: { Length: > 0 } policy, Source: var source } ? new(policy, source) : new("shared", null),
            ConcurrentUnpacks = plugins[PluginNames.Transfer]?.Number(ParallelUnpacking.Key, 1) ?? new(1, null),
            Refusal = Refusals.OfDaemon(files, plugins.Version, release) ?? images.WrongType
                ?? (release.HasParallelUnpack
                    ? plugins[PluginNames.Transfer]?.Wrong<long>(ParallelUnpacking.Key, "a number, without quotes")
                    : null),
            CriRefusal = Refusals.OfCri(images, release),
        };
    }

    /// <summary>Up to 2.2.1 the default stands even beside deprecated tables, with which it does not go together.</summary>
    private static ImageSettings WithDefaultConfigPath(ImageSettings images, ReleaseNumber release)
    {
        var isUnset = release.DefaultsConfigPathAfterLoading
            ? images.ConfigPath.Value.Length == 0 && images.Mirrors.Count == 0
            : release.HasDefaultConfigPath && images.ConfigPath.Source is null;
        return isUnset ? images with { ConfigPath = new(ConfigurationBehavior.DefaultConfigPath, null) } : images;
    }

    private static IEnumerable<Setting<string>> ConfigPathsIn(ConfigurationFile file) =>
        ((string[])[PluginNames.CriVersion1, PluginNames.Cri, PluginNames.CriImages])
            .Select(plugin => file.Document.Find("plugins", plugin, "registry", "config_path"))
            .OfType<TomlScalar>().Where(value => value.Value is string { Length: > 0 })
            .Select(value => new Setting<string>(value.AsString(), new SettingSource(file.Path, value.Position.Line)));
}
