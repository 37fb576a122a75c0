using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>A feature's reason to keep the agent of a node that leaves all pools.</summary>
internal interface IReleaseGate
{
    /// <summary>Returns the time after which to ask again; null if the node may be released.</summary>
    TimeSpan? WaitFor(Node node);

    /// <summary>Forgets a node that is released, stays in a pool after all, or is gone.</summary>
    void Forget(string node);
}
