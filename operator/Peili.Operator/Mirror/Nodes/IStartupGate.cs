using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>A feature's reason to leave the startup taint on a node whose agent is ready.</summary>
internal interface IStartupGate
{
    /// <summary>Returns the time after which to ask again; null if the node need not wait.</summary>
    /// <param name="node">The node.</param>
    /// <param name="waited">Time for which it has had the taint. A restart of containerd or of the operator does not reset it.</param>
    TimeSpan? WaitFor(Node node, TimeSpan waited);
}
