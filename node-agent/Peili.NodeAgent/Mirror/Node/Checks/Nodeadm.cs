using System.Text.Json;
using System.Text.Json.Nodes;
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

    private static bool NeedsNewNames(TomlTable settings)
    {
        var plugins = settings.Find("plugins") as TomlTable ?? new TomlTable();
        var images = plugins.Find(ImagesPlugin) as TomlTable;

        // The merged settings include Peili's own file, which may have the wrong names.
        if (plugins.ContainsKey(RuntimePlugin) || (images is not null && !HasOnlyPeilisSettings(images)))
        {
            return true;
        }

        // Under version 3, the template of version 2 would be void.
        return !HasOldSettings(plugins) && (images is not null || settings.Find("version")?.ToString() == "3");
    }

    private static bool HasOnlyPeilisSettings(TomlTable images) =>
        images.Keys.All(key => key is "discard_unpacked_layers" or "registry")
        && (images.Find("registry") is not TomlTable registry || registry.Keys.All(key => key == "config_path"));

    /// <summary>The settings of the CRI server itself keep the old name in version 3.</summary>
    private static bool HasOldSettings(TomlTable plugins) => plugins.Find(OldPlugin) is TomlTable old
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
