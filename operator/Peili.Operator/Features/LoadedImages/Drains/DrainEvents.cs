using Peili.Kubernetes.Events;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>Records on a Node that its drain waits, and that it gives up a last copy. Each happens once for a drain.</summary>
internal sealed class DrainEvents(EventRecorder events)
{
    private HashSet<string> _waiting = [];
    private HashSet<string> _withoutRoom = [];

    public void RecordLackOfRoom(IReadOnlyList<DrainDecision> decisions)
    {
        foreach (var (node, _, image) in decisions.ExceptBy(_withoutRoom, decision => decision.Node.Name))
        {
            var message = $"The drain does not wait, although the node has the last copy of {image}: the other nodes lack disk space. "
                + "Keep the node until it is copied.";
            events.Record(Kinds.Node, node.Node, isWarning: true, EventReasons.DrainTimedOut, "Drain", message);
        }

        _withoutRoom = decisions.Select(decision => decision.Node.Name).ToHashSet(StringComparer.Ordinal);
    }

    public void Record(IEnumerable<DrainDecision> decisions, IReadOnlyList<DrainDecision> timedOut)
    {
        foreach (var (node, _, image) in timedOut.Where(decision => _waiting.Contains(decision.Node.Name)))
        {
            var message = $"The drain no longer waits, although the node has the last copy of {image}. Keep the node until it is copied.";
            events.Record(Kinds.Node, node.Node, isWarning: true, EventReasons.DrainTimedOut, "Drain", message);
        }

        var expired = timedOut.Select(decision => decision.Node.Name).ToHashSet(StringComparer.Ordinal);
        var waiting = decisions.Where(decision => decision is { Rule: DrainRule.Blocked, Node.Node.IsLeaving: true })
            .Where(decision => decision.Node.Timeout > TimeSpan.Zero && !expired.Contains(decision.Node.Name)).ToList();
        foreach (var (node, _, image) in waiting.Where(decision => !_waiting.Contains(decision.Node.Name)))
        {
            var message = $"The node has the last copy of {image}. A drain waits until another node has one, "
                + $"for at most {node.Mirror.Spec.LoadedImages.DrainTimeout}.";
            events.Record(Kinds.Node, node.Node, isWarning: false, EventReasons.DrainWaits, "Drain", message);
        }

        _waiting = waiting.Select(decision => decision.Node.Name).ToHashSet(StringComparer.Ordinal);
    }
}
