using System.Text.RegularExpressions;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>What the Kubernetes distribution does beside containerd.</summary>
internal static partial class PlatformChecks
{
    private const int MaxLength = 1024 * 1024;

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node)
    {
        var name = node.Flavor.Name;
        if (node.Flavor.Steps.Any(step => step.Finding == Finding.EmbeddedRegistry)
            && (FindLine(node, EmbeddedRegistry(), SettingsOf(name)) ?? FindLine(node, ControllerCertificate(), LoopbackHostsFiles(node)))
            is { } source)
        {
            yield return new NodeFinding(
                Finding.EmbeddedRegistry, FindingSeverity.Warning,
                $"{node.Flavor.Title}'s embedded registry is enabled. The agent goes in front of it, but both write the same files",
                source.ToString());
        }

        var registries = $"/etc/rancher/{name}/registries.yaml";
        if (node.Flavor.RegistryAuth && node.Flavor.Steps.Any(step => step.Finding == Finding.HostsDirectoryOwned) && new HostFacts(node.Host).FileExists(registries))
        {
            yield return new NodeFinding(
                Finding.HostsDirectoryOwned, FindingSeverity.Information,
                $"{node.Flavor.Title} rewrites the hosts.toml files of these registries at each start, and the agent then adds itself again", registries);
        }
    }

    /// <summary>Where a distribution of Rancher's has its options: its own files, and the command lines of its units.</summary>
    private static string[] SettingsOf(string name) =>
        [$"/etc/rancher/{name}/config.yaml", $"/etc/rancher/{name}/config.yaml.d", $"/etc/systemd/system/{name}.service", $"/etc/systemd/system/{name}-server.service"];

    /// <summary>
    /// Hosts files of registries on loopback. Every node has one for the embedded registry, whereas only servers have the option.
    /// The agent's pod does not mount /etc/rancher, which holds the cluster's credentials.
    /// </summary>
    private static IEnumerable<string> LoopbackHostsFiles(NodeUnderCheck node) => node.Host.FoldersIn(node.HostsDirectory)
        .Where(folder => HostsDirectory.IsLoopback(HostsDirectory.RegistryOf(folder)))
        .Select(folder => $"{node.HostsDirectory}/{folder}/{HostsFolder.FileName}");

    private static SettingSource? FindLine(NodeUnderCheck node, Regex pattern, IEnumerable<string> paths)
    {
        foreach (var path in paths.SelectMany(path => Files(node, path)))
        {
            var lines = (new HostFacts(node.Host).ReadText(path, MaxLength) ?? string.Empty).Split('\n');
            if (Array.FindIndex(lines, line => !line.TrimStart().StartsWith('#') && pattern.IsMatch(line)) is >= 0 and var line)
            {
                return new SettingSource(path, line + 1);
            }
        }

        return null;
    }

    [GeneratedRegex(@"^\s*embedded-registry\s*:\s*[""']?true|--embedded-registry(=true)?(\s|['""]|$)", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex EmbeddedRegistry();

    /// <summary>The client certificate that containerd presents to the embedded registry.</summary>
    [GeneratedRegex(@"/agent/client-\w+-controller\.crt", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex ControllerCertificate();

    /// <summary>A file, or those of a folder.</summary>
    private static IEnumerable<string> Files(NodeUnderCheck node, string path)
    {
        var real = node.Host.At(path);
        return Directory.Exists(real) ? Directory.GetFiles(real).Order(StringComparer.Ordinal).Select(file => $"{path}/{Path.GetFileName(file)}") : [path];
    }
}
