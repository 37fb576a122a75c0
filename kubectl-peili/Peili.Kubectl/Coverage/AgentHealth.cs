namespace Peili.Kubectl.Coverage;

/// <summary>The state of a node's agent. Higher values are worse.</summary>
internal enum AgentHealth
{
    Serving,

    /// <summary>It does not serve, and nothing says that this will last.</summary>
    Starting,

    /// <summary>It crashes, or its pod cannot start.</summary>
    Failing,
}
