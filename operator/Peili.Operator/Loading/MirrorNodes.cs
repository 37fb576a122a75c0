using Peili.AgentApi;
using Peili.Crds;
using Peili.Oci;
using Peili.Operator.Agents;
using Peili.Operator.Common;
using Peili.Operator.Resources;

namespace Peili.Operator.Loading;

/// <summary>Counts the nodes of one RegistryMirror, and finds those on which pods cannot pull a loaded name.</summary>
internal sealed class MirrorNodes(RegistryMirror mirror)
{
    /// <summary>Sorted, so that a message names the same node in each reconcile.</summary>
    private readonly SortedDictionary<string, Obstacle> _obstacles = new(StringComparer.Ordinal);

    public RegistryMirrorSpec Spec => mirror.Spec;

    public int Count { get; private set; }

    /// <summary>True if containerd sends its pulls to the agent of this reply.</summary>
    public static bool IsMirroring(StatusReply reply) => reply.NotReady.Length == 0
        && reply.Check?.Verdict != nameof(Verdict.NeedsConfiguration) && reply.Registries.All(registry => registry.State == "Mirrored");

    public void Add(Node node, AgentReport? report)
    {
        Count++;
        if (report is { IsReachable: true, Reply.Loading: null })
        {
            _obstacles[node.Name] = new Obstacle(
                node,
                $"its agent {report.Reply.Version} has no loaded names",
                $"Complete the rollout of agents of 0.4.0 or newer; check spec.agent.image of the RegistryMirror {mirror.Key.Name}");
        }
        else if (report is not { IsReachable: true, Reply: { } reply })
        {
            AddFailure(node, "its agent does not respond");
        }
        else if (!IsMirroring(reply))
        {
            AddFailure(node, "it does not mirror");
        }
    }

    /// <summary>Records why a node that was added cannot pull loaded names.</summary>
    public void AddFailure(Node node, string cause) =>
        _obstacles[node.Name] = new Obstacle(node, cause, $"Repair the node; kubectl peili check {node.Name} has the details");

    /// <summary>Returns null if all nodes that should pull the name can do so.</summary>
    public Shortfall? FindShortfall(ParsedImage image, ParsedContent content)
    {
        if (Count == 0 || !image.IsAllowedBy(Spec.LoadedImages))
        {
            return null;
        }

        if (MirrorScope.FindRemedy(Spec, image.Reference, content.Digest) is { } remedy)
        {
            return new Shortfall(LoadedImageReasons.NameExcluded, $"The RegistryMirror {mirror.Key.Name} does not mirror the name", remedy);
        }

        var obstacles = _obstacles.Values.Where(one => content.RunsOn(one.Platform)).ToList();
        if (obstacles is not [var first, ..])
        {
            return null;
        }

        var others = obstacles.Count > 1 ? $" and {obstacles.Count - 1} more" : "";
        return new Shortfall(
            LoadedImageReasons.NameUnconfirmed, $"Pods may not get the image on {first.Node.Name} ({first.Cause}){others}", first.Remedy);
    }

    private sealed record Obstacle(Node Node, string Cause, string Remedy)
    {
        public Platform Platform { get; } = Platform.Linux(Node.Architecture);
    }
}
