using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>What the hosts.toml files under certs.d say.</summary>
internal static class HostsChecks
{
    /// <summary>The server of docker.io. No image has it in its name, so its folder, as Bottlerocket creates it, hides no mirror.</summary>
    private const string DockerHubHost = "registry-1.docker.io";

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node, EffectiveConfiguration configuration)
    {
        if (configuration.Images is not { HostsDirectories: [_, ..] named, ConfigPath: var configPath })
        {
            yield break;
        }

        // MicroK8s names the folder of its revision, to which `current` is a link.
        string[] directories = [.. named.Select(directory => node.Host.IsSame(node.HostsDirectory, directory) ? node.HostsDirectory : directory)];
        var isRead = directories.Contains(node.HostsDirectory);

        // The default, which nobody wrote, is a list: the remedy for that names the right folder too.
        if (!isRead && configPath.Source is not null)
        {
            yield return new NodeFinding(
                Finding.HostsDirectoryElsewhere, FindingSeverity.Error,
                $"containerd reads hosts.toml files in {configPath.Value}, not in {node.HostsDirectory}", configPath.Source?.ToString());
        }

        var unreadable = new List<Exception>();
        var registries = RegistryHosts.ReadAll(node.Host, directories, configuration.Release, node.IsRunningAgent ? unreadable.Add : null);
        foreach (var exception in unreadable)
        {
            yield return Unreadable(node, exception);
        }

        foreach (var finding in PlatformHostsChecks.Find(node, registries).Concat(Hidden(node, registries))
            .Concat(MissesDockerHub(node, registries))
            .Concat(registries.SelectMany(registry => Broken(node, configuration.Release, registry))).Concat(Outdated(node, configuration)))
        {
            yield return finding;
        }
    }

    public static NodeFinding Unreadable(NodeUnderCheck node, Exception exception) => new(
        Finding.HostsFileInvalid,
        FindingSeverity.Warning,
        $"the agent cannot read a hosts file: {exception.Message}",
        node.HostsDirectory,
        exception is UnauthorizedAccessException ? "Make root the owner of that file." : "Correct or remove that file.");

    /// <summary>
    /// GKE makes the name of an entry in registryHosts its server, and docker.io itself is a web site. The node still mirrors, so
    /// this is no reason to change the verdict.
    /// </summary>
    private static IEnumerable<NodeFinding> MissesDockerHub(NodeUnderCheck node, IReadOnlyList<RegistryHosts> registries)
    {
        var dockerHub = registries.FirstOrDefault(registry => registry.Registry == "docker.io");
        var hosts = dockerHub?.InForce.Hosts.Select(host => host.Endpoint("docker.io"))
            .Select(endpoint => Uri.TryCreate(endpoint, UriKind.Absolute, out var url) ? url.Host : "").ToList();
        if (hosts?.Contains("docker.io") != true || hosts.Contains(DockerHubHost))
        {
            yield break;
        }

        var message = $"the server of docker.io is a web site, not {DockerHubHost}: only images that a node or a mirror has can be pulled";
        var finding = new NodeFinding(Finding.HostsFileInvalid, FindingSeverity.Information, message, dockerHub!.File);
        if (node.Flavor.Name == "gke" && node.StepFor(Finding.ConfigPathUnset) is { } step)
        {
            yield return finding with { Remedy = $"Remove docker.io from registryHosts. {step.Text}", Snippet = step.SnippetFor(0) };
        }
        else
        {
            yield return finding with { Remedy = $"Set server to https://{DockerHubHost}." };
        }
    }

    private static IEnumerable<NodeFinding> Hidden(NodeUnderCheck node, IReadOnlyList<RegistryHosts> registries) =>
        registries.Any(registry => registry.Registry == HostsDirectory.Default && registry.Names(node.Agent))
            ? registries.Where(registry => registry.Registry is not (HostsDirectory.Default or DockerHubHost)
                    && !HostsDirectory.IsLoopback(registry.Registry) && registry.InForce.Ignored is null && !registry.Names(node.Agent))
                .Select(registry => new NodeFinding(
                    Finding.DefaultHidden, FindingSeverity.Warning, $"the directory {registry.InForce.Folder?.Path} overrides {HostsDirectory.Default} and does not contain the agent", registry.File))
            : [];

    /// <summary>hosts.toml names single files, and has what another folder had when it was written. Without an agent that runs, nobody writes it anew.</summary>
    private static IEnumerable<NodeFinding> Outdated(NodeUnderCheck node, EffectiveConfiguration configuration) =>
        node.IsRunningAgent || node.StatePath is not { } statePath || !configuration.Images.ReadsHosts(configuration.Release) ? []
            : new HostsDirectory(node.HostsDirectory, statePath, node.Host).FindOutdated(configuration.Images.HostsDirectories, configuration.Release).Select(found => new NodeFinding(
                Finding.HostsFileInvalid, FindingSeverity.Warning, $"mirrors or certificates for {found.Registry} were added after peili-agent wrote this file, and containerd does not use them", found.File,
                "Run `peili-agent configure` again, with the same options. A running agent does that by itself."));

    /// <summary>In a pod only what is mounted shows the host's files: certs.d and what is beside it.</summary>
    private static bool IsSeen(NodeUnderCheck node, string file) =>
        node.Host.IsMounted || Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is null || file.StartsWith($"{Path.GetDirectoryName(node.HostsDirectory)}/", StringComparison.Ordinal);

    private static IEnumerable<NodeFinding> Broken(NodeUnderCheck node, ReleaseNumber release, RegistryHosts registry)
    {
        if (registry.InForce.Ignored is { } reason)
        {
            var isCapability = !release.HasReferrersCapability && reason.Contains("\"referrers\"", StringComparison.Ordinal);

            // Seen with Debian's 1.6.20: a key without a value ends the daemon at the next pull of this registry.
            var effect = release.HasLegacyHostsParser && !isCapability
                ? "containerd ignores this file, or crashes at the next pull"
                : "containerd ignores this file";
            yield return new NodeFinding(isCapability ? Finding.ReferrersRefused : Finding.HostsFileInvalid, FindingSeverity.Warning, $"{effect}: {reason}", registry.File);
        }

        if (registry.InForce is { Ignored: null, Folder.Toml: { } toml } && HostsInForce.FindDoubt(registry.File, toml, release) is { } doubt)
        {
            yield return new NodeFinding(Finding.HostsFileInvalid, FindingSeverity.Warning, doubt, registry.File);
        }

        if (registry.InForce.SkipsRegistry && registry.InForce.Hosts.All(host => host.IsAt(node.Agent)))
        {
            yield return new NodeFinding(
                Finding.HostsFileInvalid, FindingSeverity.Warning,
                "the containerd of k3s and RKE2 asks only the agent, because the file has no server key: an image that no node has cannot be pulled",
                registry.File, "Update the agent, which adds the key. If k3s runs with --disable-default-registry-endpoint, set existingHosts: Keep.");
        }

        if (registry.InForce.FindFault(node.Host, file => IsSeen(node, file)) is { } fault)
        {
            var whose = registry.Registry == HostsDirectory.Default ? "registries without a directory of their own" : registry.Registry;
            yield return new NodeFinding(Finding.HostsFileInvalid, FindingSeverity.Error, $"containerd fails every pull from {whose}: {fault}", registry.File);
        }
    }
}
