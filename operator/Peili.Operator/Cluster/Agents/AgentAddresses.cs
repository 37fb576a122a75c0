using System.Globalization;
using System.Net;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Where the agent of a node is reached.</summary>
internal sealed class AgentAddresses(ClusterCache cache, FlavorCatalog flavors)
{
    private static readonly PortsSpec s_ports = new();

    /// <summary>The peer endpoints of all of them, by node name.</summary>
    public IReadOnlyDictionary<string, IPEndPoint> All =>
        cache.Nodes.Items.Values.Select(node => (node.Name, Agent: Of(node))).Where(node => node.Agent is not null).ToDictionary(node => node.Name, node => node.Agent!, StringComparer.Ordinal);

    /// <summary>The peer endpoint of the agent that the node's labels ask for; null where there is none, or the node has no address.</summary>
    public IPEndPoint? Of(Node node) =>
        HasAgent(node) && node.Address is { } address ? new IPEndPoint(address, PortOf(node.Mirror!)) : null;

    /// <summary>True if a DaemonSet selects the node's labels.</summary>
    public bool HasAgent(Node node) =>
        node.Mirror is not null && flavors.Flavors.Any(flavor => flavor.Name == node.Flavor && flavor.Verdict != FlavorVerdict.Unsupported);

    // Of a RegistryMirror that is gone without its nodes the DaemonSet still knows.
    private int PortOf(string mirror) =>
        cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, mirror))?.Spec.Ports.Peer
        ?? cache.DaemonSets.Items.Values.Where(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == mirror)
            .Select(set =>
                int.TryParse(set.Metadata.Annotations?.GetValueOrDefault(DaemonSet.PeerPort), CultureInfo.InvariantCulture, out var port)
                ? port
                : default(int?))
            .FirstOrDefault(port => port is not null)
        ?? s_ports.Peer;
}
