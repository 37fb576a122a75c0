using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>The state of the hosts files with <c>--inspect</c>. Entries that the agent has not made still lead pulls to it.</summary>
internal static class InspectedHosts
{
    private static readonly HostsState s_bypassed = new(
        HostsStep.NotWritten, "The agent only inspects the node. To mirror, set spec.mode of the RegistryMirror to Mirror.");

    public static HostsState Read(HostRoot host, AgentOptions options, ReleaseNumber? release)
    {
        // The node's check reports the files that cannot be read.
        var registries = RegistryHosts.ReadAll(host, [options.HostsDirectory!], release ?? ReleaseNumber.Newest, unreadable: _ => { });
        var agent = HostsTarget.AgentUrl(options.RegistryAddress);
        if (registries.FirstOrDefault(registry => registry.Names(agent)) is not { } naming)
        {
            return s_bypassed;
        }

        var message = $"The agent only inspects the node, but {naming.File} still sends pulls to {agent.Authority}.";
        return new HostsState(HostsStep.NotWritten, message) { IsNamedByOthers = true };
    }
}
