using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Cri;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>What containerd's settings say.</summary>
internal static class ConfigurationChecks
{
    private static readonly string[] LazySnapshotters = ["soci", "gcfs", "overlaybd", "stargz", "nydus", "cvmfs-snapshotter"];

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node, EffectiveConfiguration configuration)
    {
        if (configuration.Refusal is { } refusal)
        {
            var invalid = Error(
                Finding.ConfigurationInvalid, $"containerd will fail to start after a restart: {refusal.Value}", refusal.Source);
            yield return invalid;
            if (HasMixedVersions(configuration))
            {
                yield return invalid with { Reason = Finding.VersionMixing };
            }
        }

        if (configuration.CriDisabled is { } disabled)
        {
            yield return Error(Finding.CriDisabled, $"disabled_plugins contains {disabled.Value}, so the kubelet cannot use this containerd", disabled.Source);
        }

        var images = Merge(configuration.Images, node.Daemon?.Running);
        foreach (var finding in ConfigPath(node, configuration, images).Concat(Deprecated(configuration, images)))
        {
            yield return finding;
        }

        if (images.DiscardUnpackedLayers.Value)
        {
            yield return Discarded(node, images.DiscardUnpackedLayers.Source);
        }

        if (LazySnapshotters.Contains(images.Snapshotter.Value))
        {
            yield return new NodeFinding(
                Finding.LazySnapshotter, FindingSeverity.Warning, $"the snapshotter {images.Snapshotter.Value} does not keep layers in the content store, so the node cannot share them",
                Evidence(images.Snapshotter.Source));
        }

        if (configuration.SharingPolicy is { Value: "isolated", Source: var policy })
        {
            yield return new NodeFinding(
                Finding.ContentIsolated, FindingSeverity.Information, "content_sharing_policy is isolated: only images in the namespace k8s.io are shared", Evidence(policy));
        }
    }

    public static bool HasMixedVersions(EffectiveConfiguration configuration) =>
        configuration.Files.DistinctBy(file => file.Version).Count() > 1;

    /// <summary>What runs wins over what the files say now.</summary>
    private static ImageSettings Merge(ImageSettings files, RunningSettings? running) => running is null ? files : files with
    {
        ConfigPath = running.ConfigPath == files.ConfigPath.Value ? files.ConfigPath : new(running.ConfigPath, null),
        DiscardUnpackedLayers = running.DiscardUnpackedLayers == files.DiscardUnpackedLayers.Value ? files.DiscardUnpackedLayers : new(running.DiscardUnpackedLayers, null),
    };

    private static IEnumerable<NodeFinding> ConfigPath(NodeUnderCheck node, EffectiveConfiguration configuration, ImageSettings images)
    {
        // Since 2.2 there is a default, a list, so what is ignored does not leave config_path empty.
        var isUnset = images.HostsDirectories.Count == 0;
        if ((isUnset || images.IsList) && images.ConfigPath.Source is null && configuration.IgnoredConfigPaths is [var ignored, ..])
        {
            yield return Error(Finding.VersionMixing, $"config_path is set, but ignored: {WhyIgnored(configuration)}", ignored.Source);
        }
        else if (isUnset)
        {
            yield return new NodeFinding(
                Finding.ConfigPathUnset, FindingSeverity.Error, "config_path is not set, so containerd reads no hosts.toml", Evidence(images.ConfigPath.Source) ?? Root(configuration));
        }
        else if (images.IsList && configuration.Release.PullsByTransfer)
        {
            var (severity, effect) = EffectOfList(node, configuration.Release, images);
            var origin = images.ConfigPath.Source is null ? " by default" : string.Empty;
            yield return new NodeFinding(
                Finding.ConfigPathList, severity, $"config_path is a list of directories{origin} (\"{images.ConfigPath.Value}\"). {effect}",
                Evidence(images.ConfigPath.Source) ?? Root(configuration));
        }
    }

    private static (FindingSeverity Severity, string Effect) EffectOfList(NodeUnderCheck node, ReleaseNumber release, ImageSettings images)
    {
        // For a list that somebody has written, that is the finding HostsDirectoryElsewhere.
        if (images.ConfigPath.Source is null && !images.HostsDirectories.Any(folder => node.Host.IsSame(node.HostsDirectory, folder)))
        {
            return (FindingSeverity.Error, $"It lacks {node.HostsDirectory}, so containerd reads no hosts.toml of the agent");
        }

        if (images.ListIgnoredBy(release) is not { } list)
        {
            return (FindingSeverity.Information, $"containerd {release} reads it, because {images.LocalPullCause} is set");
        }

        var cause = $"containerd {release} treats it as the name of a single directory";
        var link = new ConfigPathLink(node.Host, list, node.HostsDirectory);
        return (node.LinkFault ?? (node.Flavor.HostsAreReadOnly ? "the files are read-only" : link.FindObstacle())) is { } fault
            ? (FindingSeverity.Error, $"{cause}, so it reads no hosts.toml. A link with that name would not help: {fault}")
            : (FindingSeverity.Information, link.Exists
                ? $"{cause}, which is a link to {node.HostsDirectory}"
                : $"{cause}. The agent creates it as a link to {node.HostsDirectory}, which needs no restart");
    }

    private static NodeFinding Discarded(NodeUnderCheck node, SettingSource? source)
    {
        var (severity, effect) = node switch
        {
            { KeepsLayers: false } => (FindingSeverity.Warning, "keeping layers is disabled, so the node has none to share"),
            { LayersFault: { } fault } => (FindingSeverity.Warning, $"the agent fails to keep layers: {fault}"),

            // No warning: remediation would then have containerd keep every layer on that disk.
            { IsLayerDiskFull: true } => (FindingSeverity.Information,
                "the agent keeps no layers now, because the disk is too full. Free disk space to share images"),
            _ => (FindingSeverity.Information, "the agent keeps the layers of new pulls within its disk budget, which needs no restart"),
        };
        return new NodeFinding(Finding.LayersDiscarded, severity, $"discard_unpacked_layers is true, and {effect}", Evidence(source));
    }

    private static string? Root(EffectiveConfiguration configuration) => configuration.Files is [var root, ..] ? root.Path : null;

    private static string WhyIgnored(EffectiveConfiguration configuration) => configuration.Release.ReplacesPluginTables
        ? $"containerd {configuration.Release} uses a plugin's whole table from the last file that has one, and the plugin names of version {configuration.Version}"
        : $"containerd {configuration.Release} reads all files as version {configuration.Version}, in which this plugin has another name";

    private static IEnumerable<NodeFinding> Deprecated(EffectiveConfiguration configuration, ImageSettings images)
    {
        if (images.Mirrors is [var mirror, ..])
        {
            yield return Error(
                Finding.LegacyMirrors,
                images.HostsDirectories.Count == 0
                    ? $"registry.mirrors is set (for {mirror.Value}{(images.Mirrors.Count > 1 ? " and others" : string.Empty)}) instead of config_path"
                    : "registry.mirrors and config_path are both set, so the CRI plugin does not load",
                mirror.Source);
        }

        if (configuration.Release.RejectsTlsWithConfigPath && images.ConfigsWithTls is [var config, ..])
        {
            var message = $"registry.configs.\"{config.Value}\".tls is set, which stops the CRI plugin if config_path is set too";
            yield return Error(Finding.LegacyTls, message, config.Source);
        }
    }

    private static NodeFinding Error(Finding reason, string message, SettingSource? source) =>
        new(reason, FindingSeverity.Error, message, Evidence(source));

    private static string? Evidence(SettingSource? source) => source?.ToString();
}
