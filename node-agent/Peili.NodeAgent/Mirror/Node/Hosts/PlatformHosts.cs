using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>The hosts files that a platform generates from its own settings, as Bottlerocket, Talos and GKE do.</summary>
/// <remarks>
/// If such a file names the agent, the event of a failed pull can lack the registry's error. That happens only while the node has
/// neither an image from that registry nor settings that name it.
/// </remarks>
internal sealed class PlatformHosts(AgentOptions options)
{
    private const int MaxUnmetSettings = 5;

    private readonly Flavor? _flavor = options.Flavor is { } name ? FlavorCatalog.BuiltIn.Get(name) : null;
    private readonly HostsDirectory _hosts = new(options.HostsDirectory!, options.StatePath);
    private readonly Uri _agent = HostsTarget.AgentUrl(options.RegistryAddress);

    public bool ManagesHosts => _flavor is { ManagesHosts: true };

    /// <summary>True if only the platform writes the files. That depends on the release of Bottlerocket or Talos.</summary>
    public bool IsOnlyWriter => ManagesHosts && WriteAccess.IsDenied(options.HostsDirectory!);

    /// <summary>The state while <see cref="IsOnlyWriter"/>. <c>check</c> reports whether the files name the agent.</summary>
    public HostsState State => options.Hosts is { Mirrors.Count: 0, Upstream: true, ReplaceExisting: false, Registries: null }
        ? new HostsState(HostsStep.Mirrored, null)
        : new HostsState(
            HostsStep.Failed,
            $"{options.HostsDirectory} is read-only on {options.Flavor}: set mirrors and fallback in the node's own settings");

    /// <inheritdoc cref="HostsSettings.PlatformAgent"/>
    public Uri? Agent => _flavor is { HostsAreReadOnly: true } ? _agent : null;

    /// <summary>Returns the state if files of the platform do not honor a setting; otherwise null.</summary>
    public HostsState? FindFailure(HostsEdits edits)
    {
        if (edits.UnmetSettings.Count == 0)
        {
            return null;
        }

        var reason = $"{string.Join("; ", edits.UnmetSettings.Take(MaxUnmetSettings))}. The agent does not edit a file in which "
            + $"{_flavor!.Title} names the agent. Remove that entry from the machine configuration (talosctl edit machineconfig), "
            + "or make the same setting there, with endpoints or skipFallback";
        return new HostsState(HostsStep.Failed, reason);
    }

    /// <summary>Keeps the platform's own entries for the agent from being restored away.</summary>
    public void ForgetReplacedFiles()
    {
        if (Agent is { } agent)
        {
            _hosts.ForgetReplacedFiles(agent);
        }
    }

    /// <summary>Describes the restored files that still name the agent. Only the platform's settings can change them for good.</summary>
    public IEnumerable<string> FindEntries(ReleaseNumber release)
    {
        if (_flavor is not { RegistryAuth: false })
        {
            return [];
        }

        return RegistryHosts.ReadAll(HostRoot.Own, [options.HostsDirectory!], release).Where(registry => registry.Names(_agent))
            .Select(registry => $"{registry.File}: {EffectOf(registry)}. Remove that mirror from the settings of {_flavor.Title}");

        string EffectOf(RegistryHosts registry) => registry.NamesOnly(_agent)
            ? $"containerd still asks only {_agent.Authority}, so these pulls fail"
            : $"containerd still asks {_agent.Authority}";
    }
}
