using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.Terminal;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>How the hosts files that a platform generates from its own settings name the agent.</summary>
internal static class PlatformHostsChecks
{
    /// <summary>A status has room for a few findings. The next ones appear when these are gone.</summary>
    private const int MaxFiles = 5;

    /// <summary>Talos puts its image cache before all other endpoints. It has only the images that it was built with.</summary>
    private const string TalosImageCache = "http://127.0.0.1:3172";

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node, IReadOnlyList<RegistryHosts> registries)
    {
        if (node.Flavor.RegistryAuth)
        {
            return [];
        }

        var naming = registries.Where(registry => registry.Names(node.Agent)).ToList();
        var findings = naming
            .Select(registry => FindWrongPath(node, registry) ?? FindEarlierMirror(node, registry) ?? FindMissingFallback(node, registry))
            .OfType<NodeFinding>().OrderBy(finding => finding.Severity).Take(MaxFiles);
        return FindMissingEntry(node, naming) is { } missing ? findings.Prepend(missing) : findings;
    }

    /// <summary>Where only the platform writes these files, its settings must name the agent for each mirrored registry.</summary>
    private static NodeFinding? FindMissingEntry(NodeUnderCheck node, List<RegistryHosts> naming)
    {
        if (!node.Flavor.ManagesHosts || node.CanWriteHosts)
        {
            return null;
        }

        var agent = node.Agent.GetLeftPart(UriPartial.Authority);
        if (naming.Count == 0)
        {
            var message = $"{node.Flavor.Title} manages these files, and none of them contains {agent}";
            return new NodeFinding(Finding.HostsDirectoryOwned, FindingSeverity.Error, message, node.HostsDirectory);
        }

        List<string> named = [.. naming.Select(registry => registry.Registry)];
        if (named.Contains(HostsDirectory.Default) || node.MirroredRegistries.All(named.Contains))
        {
            return null;
        }

        // A note: these registries are mirrored, and the owner may want no more.
        var partial = $"{node.Flavor.Title} manages these files, and names {agent} only for {NameList.Join(named)}. "
            + "Pulls from other registries bypass the agent";
        var note = new NodeFinding(Finding.AgentBypassed, FindingSeverity.Information, partial, node.HostsDirectory);
        var step = node.StepFor(Finding.HostsDirectoryOwned)!;
        return note with { Remedy = step.Text, Snippet = step.SnippetFor(0) };
    }

    /// <summary>Talos applies <c>overridePath</c> to all endpoints of a registry, so containerd no longer appends /v2.</summary>
    private static NodeFinding? FindWrongPath(NodeUnderCheck node, RegistryHosts registry)
    {
        // containerd cleans the path of each request, so an address may end with a slash.
        var paths = registry.InForce.Hosts.Where(host => host.IsAt(node.Agent))
            .Select(host => new Uri(host.Endpoint(registry.Registry)).AbsolutePath.Trim('/'));
        if (paths.Contains("v2", StringComparer.Ordinal))
        {
            return null;
        }

        return new NodeFinding(
            Finding.HostsFileInvalid,
            FindingSeverity.Warning,
            "the agent's entry has a wrong path, as with override_path, so containerd gets nothing from it",
            registry.File,
            $"In the settings of {node.Flavor.Title}, write the agent's endpoint as {node.Agent.GetLeftPart(UriPartial.Authority)}/v2.");
    }

    /// <summary>A note: an air gap may need no registry.</summary>
    private static NodeFinding? FindMissingFallback(NodeUnderCheck node, RegistryHosts registry)
    {
        if (!node.WantsFallback || !registry.NamesOnly(node.Agent))
        {
            return null;
        }

        var message = $"{registry.File} has only the agent, so an image that no node has cannot be pulled";
        var note = new NodeFinding(Finding.FallbackMissing, FindingSeverity.Information, message, registry.File);
        return node.WithStep(note, configVersion: 0);
    }

    /// <summary>A note: the order may be the owner's choice, and the node still pulls from its peers when that mirror fails.</summary>
    private static NodeFinding? FindEarlierMirror(NodeUnderCheck node, RegistryHosts registry)
    {
        var earlier = registry.InForce.Hosts.Take(registry.InForce.IndexOf(node.Agent));
        if (earlier.FirstOrDefault(host => host.Url != TalosImageCache) is not { } first)
        {
            return null;
        }

        var message = $"{registry.File} has {first.Url} before the agent, so images that it delivers do not come from other nodes";
        return node.WithStep(new NodeFinding(Finding.AgentBypassed, FindingSeverity.Information, message, registry.File), configVersion: 0);
    }
}
