using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>containerd's paths on k3s or RKE2 with <c>--data-dir</c>, which moves root, configuration and certs.d together.</summary>
/// <param name="Config">The configuration file.</param>
/// <param name="Hosts">The directory of the hosts files.</param>
/// <param name="Content">The content store.</param>
internal sealed record MovedPaths(string Config, string Hosts, string Content)
{
    /// <summary>The settings that mount these paths into the agent's pod.</summary>
    public string Remedy =>
        $"The node has its own data directory. In spec.containerd of a RegistryMirror for such nodes, set configPath to {Config}, "
        + $"hostsPath to {Hosts} and contentPath to {Content}.";

    /// <summary>Derives the paths from the content store that containerd reports, because its process shows no arguments.</summary>
    /// <returns>Null if the paths are the defaults, or if the flavor does not keep them in one directory.</returns>
    public static MovedPaths? Find(FlavorPaths defaults, DaemonAnswers daemon)
    {
        if (defaults is not { Root: { } root, Config: { } config, Hosts: { } hosts } || daemon.ContentRoot is not { } content)
        {
            return null;
        }

        // DATA/agent holds containerd's root, and etc with the other two. A template can also move the root alone.
        var usual = Path.GetDirectoryName(root)!;
        var actual = Path.GetDirectoryName(Path.GetDirectoryName(content));
        var isMoved = actual is not null && actual != usual && Path.GetFileName(actual) == Path.GetFileName(usual)
            && daemon.Running?.ConfigPath != hosts;
        return isMoved && IsBelow(config) && IsBelow(hosts)
            ? new(actual + config[usual.Length..], actual + hosts[usual.Length..], content)
            : null;

        bool IsBelow(string path) => path.StartsWith($"{usual}/", StringComparison.Ordinal);
    }
}
