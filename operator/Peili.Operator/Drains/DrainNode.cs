using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Agents;
using Peili.Operator.Resources;

namespace Peili.Operator.Drains;

/// <summary>A node of a RegistryMirror in the mode Mirror, with its agent's last report.</summary>
internal sealed record DrainNode(Node Node, RegistryMirror Mirror, AgentReport? Report)
{
    /// <summary>An agent that restarts is back within this time.</summary>
    private static readonly TimeSpan s_restartTime = TimeSpan.FromSeconds(30);

    /// <summary>An upgrade drains the old node when the new one is Ready, which is before the new agent responds.</summary>
    private static readonly TimeSpan s_firstStartTime = TimeSpan.FromMinutes(5);

    public string Name => Node.Name;

    /// <summary>The longest wait of a drain; zero if drains do not wait.</summary>
    public TimeSpan Timeout => GoDuration.TryParse(Mirror.Spec.LoadedImages.DrainTimeout, out var timeout) ? timeout : TimeSpan.Zero;

    public bool IsReachable => Report?.IsReachable == true;

    /// <summary>The copies in the last report, in any state.</summary>
    public IEnumerable<LoadedCopy> Copies => Report?.Reply?.Loading?.Copies ?? [];

    /// <summary>The time of the cordon or deletion; null if Kubernetes has recorded none.</summary>
    public DateTimeOffset? LeavingSince =>
        Node.Taints.FirstOrDefault(taint => taint.Key == "node.kubernetes.io/unschedulable")?.TimeAdded ?? Node.Metadata.DeletionTimestamp;

    /// <summary>Returns true if the agent can serve and store copies, now or after a start that is under way.</summary>
    public bool IsAvailable(DateTimeOffset now)
    {
        if (Node.IsUnreachable)
        {
            return false;
        }

        if (Report?.Reply is not { } reply)
        {
            return IsNew(now);
        }

        var isSilent = now - Report.UnreachableSince >= s_restartTime;
        return reply is { Loading: not null, Released: false } && !isSilent;
    }

    /// <summary>Returns false for an available node whose agent has not served for longer than a restart. It gets no new copy.</summary>
    public bool CanReceive(DateTimeOffset now)
    {
        if (IsNew(now))
        {
            return true;
        }

        return Report?.Reply is { } reply
            && (reply.NotReady == "" || now - DateTimeOffset.FromUnixTimeMilliseconds(reply.Since) < s_restartTime);
    }

    /// <summary>Returns false if the agent reports less room, or cannot measure its disk.</summary>
    public bool HasRoomFor(LoadedContent content) => Report?.Reply?.Loading is { HasRoom: true } status && status.Room >= content.Size;

    private bool IsNew(DateTimeOffset now) => now - Node.Metadata.CreationTimestamp < s_firstStartTime;
}
