namespace Peili.Kubectl.Features.Coverage;

/// <summary>The state of a node's agent. Higher values are worse.</summary>
internal enum AgentHealth
{
    Serving,

    /// <summary>It serves, but cannot reach some of the other agents.</summary>
    PartlyConnected,

    /// <summary>It is starting, or the operator cannot reach it.</summary>
    Unconfirmed,

    /// <summary>It crashes, or its pod cannot start.</summary>
    Failing,
}
