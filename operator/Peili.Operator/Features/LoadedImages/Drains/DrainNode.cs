using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>A node of a RegistryMirror in the mode Mirror, with its agent's last report.</summary>
internal sealed record DrainNode(Node Node, RegistryMirror Mirror, AgentReport? Report)
{
    /// <summary>An agent that restarts is back within this time.</summary>
    private static readonly TimeSpan s_restartTime = TimeSpan.FromSeconds(30);

    /// <summary>An upgrade drains the old node when the new one is Ready, which is before the new agent responds.</summary>
    private static readonly TimeSpan s_firstStartTime = TimeSpan.FromMinutes(5);

    public string Name => Node.Name;

    /// <summary>The longest wait of a drain; zero if drains do not wait.</summary>
    public TimeSpan Timeout => Mirror.Spec.LoadedImages.ParseDrainTimeout();

    public bool IsReachable => Report?.IsReachable == true;

    /// <summary>True if it is one of the <see cref="PoolExits"/>.</summary>
    public bool LeavesPools { get; init; }

    /// <summary>The copies in the last report, in any state.</summary>
    public IEnumerable<LoadedCopy> Copies => Report?.Reply?.Loading?.Copies ?? [];

    /// <summary>The time of the cordon or deletion; null if Kubernetes has recorded none.</summary>
    public DateTimeOffset? LeavingSince =>
        Node.Taints.FirstOrDefault(taint => taint.Key == "node.kubernetes.io/unschedulable")?.TimeAdded ?? Node.Metadata.DeletionTimestamp;

    /// <summary>True if the node is up, but its agent has never responded to this operator, so that its copies are unknown.</summary>
    public bool IsUnknown => !Node.IsUnreachable && Report?.Reply is null;

    /// <summary>Returns true if the node is up, and its agent stores copies. A silent agent counts, because it may come back.</summary>
    public bool IsAvailable(DateTimeOffset now)
    {
        if (Node.IsUnreachable)
        {
            return false;
        }

        return Report?.Reply is { } reply ? reply is { Loading: not null, Released: false } : IsNew(now);
    }

    /// <summary>Returns false for an available node whose agent reports a fault for longer than a restart. It gets no new copy.</summary>
    public bool CanReceive(DateTimeOffset now)
    {
        if (IsNew(now) || Report is not { IsReachable: true, Reply: { } reply })
        {
            return true;
        }

        return LoadNode.CanStore(reply) || now - DateTimeOffset.FromUnixTimeMilliseconds(reply.Since) < s_restartTime;
    }

    /// <summary>Returns false if the agent reports less room even for a drain, or cannot measure its disk.</summary>
    public bool HasRoomFor(LoadedContent content) => Report?.Reply?.Loading is { HasRoom: true } status
        && (status.Room >= content.Size || status.Copies.Any(copy => copy.FitsInDrain && copy.Digest == content.Digest));

    private bool IsNew(DateTimeOffset now) => now - Node.Metadata.CreationTimestamp < s_firstStartTime;
}
