using System.Globalization;
using System.Net;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster.Agents;

/// <summary>Where the agent of a node is reached.</summary>
internal sealed class AgentAddresses(ClusterCache cache, FlavorCatalog flavors, OperatorOptions options)
{
    public const string SeedsConfigMap = "peili-seeds";

    /// <summary>Repeats the ConfigMap's data, which the cache does not keep.</summary>
    public const string SeedsAnnotation = "peili.dev/seeds";

    private static readonly PortsSpec s_ports = new();

    /// <summary>All of them, by node name.</summary>
    public IReadOnlyDictionary<string, AgentEndpoint> All =>
        cache.Nodes.Items.Values.Select(Of).OfType<AgentEndpoint>().ToDictionary(agent => agent.Node, StringComparer.Ordinal);

    /// <summary>The seeds that are published, one IP:PORT each.</summary>
    public IReadOnlyList<string> Seeds
    {
        get
        {
            var map = cache.ConfigMaps.Items.GetValueOrDefault(new NamespacedName(options.Namespace, SeedsConfigMap));
            var seeds = map?.Metadata.Annotations?.GetValueOrDefault(SeedsAnnotation) ?? "";
            return seeds.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }
    }

    /// <summary>The agent that the node's labels ask for; null where there is none, or the node has no address.</summary>
    public AgentEndpoint? Of(Node node) =>
        HasAgent(node) && node.Address is { } address ? new AgentEndpoint(node.Name, new IPEndPoint(address, PortOf(node.Mirror!))) : null;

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
