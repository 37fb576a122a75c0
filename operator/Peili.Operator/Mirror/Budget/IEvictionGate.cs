using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.Budget;

/// <summary>A feature's reason to keep the operator's last replica through a drain, although no node can run another.</summary>
internal interface IEvictionGate
{
    /// <summary>Returns the time after which to ask again; null if the replica may be evicted.</summary>
    /// <param name="scheduled">The replicas that have a node.</param>
    /// <param name="unschedulable">The replicas for which the scheduler finds none. There is at least one.</param>
    TimeSpan? WaitFor(IReadOnlyList<Pod> scheduled, IReadOnlyList<Pod> unschedulable);
}
