using System.Runtime.CompilerServices;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Assigns nodes to RegistryMirrors: of those that select a node, the one with the highest priority, then the oldest.</summary>
internal sealed class NodeAssignments(ClusterCache cache, FlavorCatalog flavors)
{
    // A node's object is another one after each change, and goes with its entry here.
    private readonly ConditionalWeakTable<Node, Flavor> _flavors = [];
    private static readonly ContainerdSpec s_nothingSaid = new();

    /// <summary>The assignment of a node.</summary>
    public NodeAssignment Of(Node node) => Of(node, InOrder(), new Lazy<Flavor>(DetectCluster));

    /// <summary>Returns true if labels that a new node has yet to get can change its assignment.</summary>
    public bool IsProvisional(Node node) => node.AwaitsLabels
        && InOrder().Any(entry => entry.Mirror.Spec is { NodeSelector.Count: > 0 } or { NodeSelectorExpressions.Count: > 0 });

    /// <summary>The assignments of all nodes.</summary>
    public IEnumerable<(Node Node, NodeAssignment Assignment)> All()
    {
        var mirrors = InOrder();
        var ofCluster = new Lazy<Flavor>(DetectCluster);
        return cache.Nodes.Items.Values.Select(node => (node, Of(node, mirrors, ofCluster)));
    }

    private NodeAssignment Of(Node node, IReadOnlyList<(RegistryMirror Mirror, bool MayChange)> mirrors, Lazy<Flavor> ofCluster)
    {
        // One that must not change anything keeps its nodes, whoever else selects them.
        var selecting = mirrors.Where(mirror => Selects(mirror.Mirror, mirror.MayChange, node)).OrderBy(mirror => mirror.MayChange).ToArray();
        return selecting is [var owner, .. var others]
            ? new NodeAssignment(
                owner.Mirror.Metadata.Name,
                FlavorOf(node, owner.MayChange, ofCluster),
                [.. others.Where(other => other.Mirror.Spec.Priority >= owner.Mirror.Spec.Priority).Select(other => other.Mirror.Metadata.Name!)])
            : new NodeAssignment(null, FlavorOf(node, mayChange: true, ofCluster), []);
    }

    /// <summary>
    /// A node keeps the flavor that its agent was made for while nothing may be changed, and where another one would put the agent in the same places: what tells flavors apart
    /// comes and goes with versions of Kubernetes, as kubeadm's annotation does.
    /// </summary>
    private Flavor FlavorOf(Node node, bool mayChange, Lazy<Flavor> ofCluster)
    {
        var detected = _flavors.GetValue(node, seen => flavors.Detect(seen.Facts));
        if (node.Flavor is null && ReferenceEquals(detected, flavors.Unknown))
        {
            // Only for a node without an agent: a change of flavor replaces a node's agent, and would replace all at once.
            return ofCluster.Value;
        }

        return node.Flavor is { } name && name != detected.Name && flavors.Flavors.FirstOrDefault(flavor => flavor.Name == name) is { } standing
            && (!mayChange || IsSameToAgents(standing, detected))
                ? standing
                : detected;
    }

    private Flavor DetectCluster() => flavors.DetectCluster(cache.Nodes.Items.Values.Select(node => node.Facts));

    /// <summary>Whether an agent of the one flavor has all that one of the other would have; folders that are only looked at may be more.</summary>
    private bool IsSameToAgents(Flavor standing, Flavor detected)
    {
        var (has, wants) = (AgentPaths.Of(s_nothingSaid, standing, flavors.Unknown), AgentPaths.Of(s_nothingSaid, detected, flavors.Unknown));
        return standing.Verdict != FlavorVerdict.Unsupported && detected.Verdict != FlavorVerdict.Unsupported
            && standing.RegistryAuth == detected.RegistryAuth && standing.Remediation.Edits == detected.Remediation.Edits
            && has == wants && standing.Paths.MoreHosts == detected.Paths.MoreHosts
            && (detected.Paths.Units is null || standing.Paths.Units == detected.Paths.Units);
    }

    private IReadOnlyList<(RegistryMirror Mirror, bool MayChange)> InOrder() =>
    [
        .. cache.Mirrors.Items.Values.Where(mirror => mirror.Metadata.DeletionTimestamp is null)
            .OrderByDescending(mirror => mirror.Spec.Priority).ThenBy(mirror => mirror.Metadata.CreationTimestamp).ThenBy(mirror => mirror.Metadata.Name, StringComparer.Ordinal)
            .Select(mirror => (mirror, MirrorState.MayChange(mirror))),
    ];

    // A node that is being deleted may be drained for long yet: it keeps its agent, so that others can copy from it, and gets no new one.
    private static bool Selects(RegistryMirror mirror, bool mayChange, Node node) =>
        !mayChange
            ? node.Mirror == mirror.Metadata.Name
            : node.CanRunAgents && (node.Metadata.DeletionTimestamp is null || node.Mirror == mirror.Metadata.Name)
                && NodeSelection.Selects(mirror.Spec.NodeSelector, mirror.Spec.NodeSelectorExpressions, node.Metadata.Labels);
}
