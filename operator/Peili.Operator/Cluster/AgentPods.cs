using System.Collections.Concurrent;
using System.Collections.Immutable;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Watching;

namespace Peili.Operator.Cluster;

/// <summary>Indexes the agents' pods by node. A node that changes its pool has two for a moment. Thread-safe.</summary>
internal sealed class AgentPods
{
    private readonly Informer<Pod> _pods;
    private readonly ConcurrentDictionary<string, ImmutableList<NamespacedName>> _byNode = new(StringComparer.Ordinal);

    /// <summary>Only <see cref="Update"/> uses it, which the informer calls under a lock.</summary>
    private readonly Dictionary<NamespacedName, string> _nodes = [];

    public AgentPods(Informer<Pod> pods)
    {
        _pods = pods;
        pods.Subscribe(Update);
    }

    /// <summary>Returns the pods that are on a node, and those that wait for the scheduler to put them there.</summary>
    public IEnumerable<Pod> On(string node) =>
        _byNode.GetValueOrDefault(node, []).Select(key => _pods.Items.GetValueOrDefault(key)).OfType<Pod>();

    /// <summary>Returns the labels of the agent that can answer: those of the former pod until it has ended, then the node's.</summary>
    public AgentLabels FindServingLabels(Node node)
    {
        var current = AgentLabels.Of(node.Metadata);
        return On(node.Name).Where(pod => pod is { Spec.NodeName: not null, Status.Phase: not ("Succeeded" or "Failed") })
            .Select(pod => AgentLabels.Of(pod.Metadata))
            .FirstOrDefault(labels => labels != current, current);
    }

    private void Update(NamespacedName key)
    {
        var node = _pods.Items.GetValueOrDefault(key) is { IsAgent: true } pod ? pod.TargetNode : null;
        if (_nodes.GetValueOrDefault(key) == node)
        {
            return;
        }

        if (_nodes.Remove(key, out var former))
        {
            SetKeys(former, _byNode[former].Remove(key));
        }

        if (node is not null)
        {
            _nodes[key] = node;
            SetKeys(node, _byNode.GetValueOrDefault(node, []).Add(key));
        }
    }

    private void SetKeys(string node, ImmutableList<NamespacedName> keys)
    {
        if (keys.IsEmpty)
        {
            _byNode.TryRemove(node, out _);
        }
        else
        {
            _byNode[node] = keys;
        }
    }
}
