namespace Peili.Containerd.Hosts;

/// <summary>Settings of an unknown author that the agent does not ask for. They stay: a mirror may be a node's only source.</summary>
/// <param name="File">The hosts.toml, as the host names it.</param>
/// <param name="Registry">Its registry, or <see cref="HostsDirectory.Default"/>.</param>
/// <param name="Mirrors">The URLs of the mirrors.</param>
/// <param name="BansUpstream">Whether containerd never asks the registry itself.</param>
public sealed record HostsLeftover(string File, string Registry, IReadOnlyList<string> Mirrors, bool BansUpstream)
{
    /// <summary>What the file does, for the log and the status.</summary>
    public string Message
    {
        get
        {
            var registry = Registry == HostsDirectory.Default ? "registries without a directory of their own" : Registry;
            const string ban = "never asks the registry, so the pull fails if no mirror has the image";
            var effects = Mirrors.Select(mirror => $"asks {mirror}").Concat(BansUpstream ? [ban] : []);
            return $"{File} is left from earlier settings: for {registry}, containerd {string.Join(" and ", effects)}";
        }
    }

    /// <summary>An agent that mirrors the registry becomes the file's author, and so takes it back afterwards.</summary>
    public string Remedy
    {
        get
        {
            var step = Registry == HostsDirectory.Default ? "mirror all registries" : $"mirror {Registry}";
            return $"If the node needs that, add it to your settings. To remove it, {step} once (spec.registries, or --registry), "
                + "and change back when the agents have restarted.";
        }
    }
}
