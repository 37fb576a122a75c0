using Peili.Kubernetes.Events;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>Records on a Node that its drain waits, and that the wait has timed out. Each happens once for a drain.</summary>
internal sealed class DrainEvents(EventRecorder events)
{
    private HashSet<string> _waiting = [];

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
