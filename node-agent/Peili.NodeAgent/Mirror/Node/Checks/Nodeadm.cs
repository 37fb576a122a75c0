using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Toml;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>
/// EKS' nodeadm renders containerd's configuration at each boot, from a template that it chooses by the plugin names in all NodeConfigs.
/// One name of version 3 voids every setting under the names of version 2. The reverse is harmless, so version 2 is the safe choice.
/// config.toml does not show the choice, because nodeadm migrates it to version 3.
/// </summary>
internal static class Nodeadm
{
    private const string OldPlugin = "io.containerd.grpc.v1.cri";
    private const string ImagesPlugin = "io.containerd.cri.v1.images";
    private const string RuntimePlugin = "io.containerd.cri.v1.runtime";

    /// <summary>Returns a flavor's step. If its snippet is a NodeConfig, only the one that fits this host's own settings is left.</summary>
    public static FlavorStep? StepFor(HostRoot host, Flavor flavor, Finding finding)
    {
        var step = flavor.StepFor(finding);
        if (step is not { Finding: Finding.LayersDiscarded or Finding.ConfigPathList } || flavor.Remediation.BootSettings is not { } file)
        {
            return step;
        }

        var version = NeedsNewNames(ReadSettings(host.At(file))) ? 3 : 2;
        return step with { Snippets = [.. step.Snippets.Where(snippet => snippet.Config == version)] };
    }

    /// <summary>Finds the harm in the settings of the last boot, and in those that Peili's files add for the next one.</summary>
    public static IEnumerable<NodeFinding> Find(HostRoot host, FlavorRemediation remediation)
    {
        if (remediation is not { BootSettings: { } settingsFile, BootFile: { } bootFile, UnpackingBootFile: { } unpackingFile })
        {
            yield break;
        }

        var settings = ReadSettings(host.At(settingsFile));
        var added = ReadNodeConfig(host, bootFile) + ReadNodeConfig(host, unpackingFile);
        var isVersion3 = IsVersion3(settings) || SetsVersion3(added);
        var hasNewNames = PluginOf(settings, ImagesPlugin) is not null || added.Contains(ImagesPlugin, StringComparison.Ordinal);
        var isHarmful = HasOldSettings(settings) ? isVersion3 || hasNewNames : isVersion3 && !hasNewNames;
        if (isHarmful && !HasOwnNewNames(settings))
        {
            yield return new NodeFinding(
                Finding.NodeConfigHarmful,
                FindingSeverity.Information,
                "a NodeConfig of version 3 voids containerd's other settings at each boot",
                settingsFile,
                $"Run peili-agent remediate on the node, or delete {bootFile} and {unpackingFile}. If your user data has such a "
                + "NodeConfig, replace it as docs/platforms.md#eks says. Then reboot or replace the node, if this finding stays.");
        }
    }

    /// <summary>Returns the text of one of Peili's files; empty if there is none.</summary>
    public static string ReadNodeConfig(HostRoot host, string path) => File.Exists(host.At(path)) ? File.ReadAllText(host.At(path)) : "";

    public static bool SetsVersion3(string nodeConfig) => nodeConfig.Contains("version = 3", StringComparison.Ordinal);

    /// <summary>Under version 3, the template of version 2 would be void.</summary>
    private static bool NeedsNewNames(TomlTable settings) => HasOwnNewNames(settings)
        || (!HasOldSettings(settings) && (PluginOf(settings, ImagesPlugin) is not null || IsVersion3(settings)));

    /// <summary>The merged settings include Peili's own file, which may have the wrong names.</summary>
    private static bool HasOwnNewNames(TomlTable settings) => PluginOf(settings, RuntimePlugin) is not null
        || (PluginOf(settings, ImagesPlugin) is { } images && !HasOnlyPeilisSettings(images));

    private static bool IsVersion3(TomlTable settings) => settings.Find("version")?.ToString() == "3";

    private static TomlTable? PluginOf(TomlTable settings, string name) => settings.Find("plugins", name) as TomlTable;

    private static bool HasOnlyPeilisSettings(TomlTable images) =>
        images.Keys.All(key => key is "discard_unpacked_layers" or "registry")
        && (images.Find("registry") is not TomlTable registry || registry.Keys.All(key => key == "config_path"));

    /// <summary>The settings of the CRI server itself keep the old name in version 3.</summary>
    private static bool HasOldSettings(TomlTable settings) => PluginOf(settings, OldPlugin) is { } old
        && old.Keys.Any(key => key != "disable_tcp_service" && !key.Contains("stream", StringComparison.Ordinal));

    /// <summary>Returns no settings if the file cannot tell them, which leads to the safe choice. Older AMIs lack the file.</summary>
    private static TomlTable ReadSettings(string file)
    {
        try
        {
            var text = (string?)JsonNode.Parse(File.ReadAllBytes(file))?["spec"]?["containerd"]?["config"];
            return TomlDocument.Parse(text ?? "").Root;
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException or TomlException)
        {
            return new TomlTable();
        }
    }
}
