using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Oci;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Counts the nodes of one RegistryMirror, and finds those on which pods cannot pull a loaded name.</summary>
internal sealed class MirrorNodes(RegistryMirror mirror)
{
    /// <summary>Sorted, so that a message names the same node in each reconcile.</summary>
    private readonly SortedDictionary<string, Obstacle> _obstacles = new(StringComparer.Ordinal);

    public RegistryMirrorSpec Spec => mirror.Spec;

    public int Count { get; private set; }

    /// <summary>True if containerd sends its pulls to the agent of this reply.</summary>
    public static bool IsMirroring(StatusReply reply) => LoadNode.CanStore(reply)
        && reply.Check?.Verdict != nameof(Verdict.NeedsConfiguration) && reply.Registries.All(registry => registry.State == "Mirrored");

    /// <summary>The time until the first node that is starting counts as broken; null if none is starting.</summary>
    public TimeSpan? RemainingGrace { get; private set; }

    public void Add(Node node, AgentReport? report, DateTimeOffset now)
    {
        Count++;
        if (report is { IsReachable: true, Reply.Loading: null })
        {
            _obstacles[node.Name] = new Obstacle(
                node,
                "its agent still runs in Inspect mode",
                $"Wait for the rollout of the RegistryMirror {mirror.Key.Name}; if that lasts, run kubectl peili status");
            return;
        }

        if (report is { IsReachable: true, Reply: { } reply } && IsMirroring(reply))
        {
            return;
        }

        var cause = report is { IsReachable: true } ? "it does not mirror" : "its agent does not respond";
        var grace = FindStart(node, report, now) + Node.StartupGrace - now;
        if (grace > TimeSpan.Zero)
        {
            RemainingGrace = Deadlines.Earliest(RemainingGrace, grace);
            _obstacles[node.Name] = new Obstacle(node, cause, $"Wait for its agent; if that lasts, run kubectl peili check {node.Name}")
            {
                IsStarting = true,
            };
        }
        else
        {
            AddFailure(node, cause);
        }
    }

    /// <summary>Records why a node that was added cannot pull loaded names. The earlier cause of a node that is starting stays.</summary>
    public void AddFailure(Node node, string cause)
    {
        if (_obstacles.GetValueOrDefault(node.Name) is not { IsStarting: true })
        {
            _obstacles[node.Name] = new Obstacle(node, cause, $"Repair the node; kubectl peili check {node.Name} has the details");
        }
    }

    /// <summary>Returns null if all nodes that should pull the name can do so.</summary>
    /// <param name="image">The name.</param>
    /// <param name="content">Its content.</param>
    /// <param name="wasConfirmed">True if all nodes had this version before. A node that starts then has no other, and is left out.</param>
    public Shortfall? FindShortfall(PlannedImage image, ParsedContent content, bool wasConfirmed)
    {
        if (Count == 0 || !image.BelongsTo(Spec))
        {
            return null;
        }

        if (MirrorScope.FindRemedy(Spec, image.Parsed!.Reference, content.Digest) is { } remedy)
        {
            return new Shortfall(LoadedImageReasons.NameExcluded, $"The RegistryMirror {mirror.Key.Name} does not mirror the name", remedy);
        }

        var obstacles = _obstacles.Values.Where(one => content.RunsOn(one.Platform) && !(wasConfirmed && one.IsStarting))
            .OrderBy(one => one.IsStarting).ToList();
        if (obstacles is not [var first, ..])
        {
            return null;
        }

        var others = obstacles.Count > 1 ? $" and {obstacles.Count - 1} more" : "";
        return new Shortfall(
            LoadedImageReasons.NameUnconfirmed, $"Pods may not get the image on {first.Node.Name} ({first.Cause}){others}", first.Remedy);
    }

    /// <summary>Returns when a node that does not mirror began to start; null if waiting does not help.</summary>
    private DateTimeOffset? FindStart(Node node, AgentReport? report, DateTimeOffset now)
    {
        if (report?.Reply is not { } reply)
        {
            return report?.UnreachableSince ?? now;
        }

        if (reply.Check?.Verdict == nameof(Verdict.NeedsConfiguration))
        {
            return MirrorState.AwaitsRemediation(node, Spec, now) ? node.Metadata.CreationTimestamp : null;
        }

        if (!report.IsReachable)
        {
            return report.UnreachableSince;
        }

        var isPending = reply.Registries.All(registry => registry.State is "Pending" or "Mirrored");
        return isPending ? DateTimeOffset.FromUnixTimeMilliseconds(reply.Since) : null;
    }

    private sealed record Obstacle(Node Node, string Cause, string Remedy)
    {
        public bool IsStarting { get; init; }

        public Platform Platform { get; } = Platform.Linux(Node.Architecture);
    }
}
