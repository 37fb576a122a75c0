using Peili.AgentApi.Reports.Checks;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>How containerd's hosts stand.</summary>
/// <param name="Step">What was done.</param>
/// <param name="Reason">The reason why it failed, or why single files were left out; null if all is done.</param>
internal sealed record HostsState(HostsStep Step, string? Reason)
{
    /// <summary>The changes that <c>--inspect</c> leaves undone.</summary>
    public IReadOnlyList<string> Pending { get; init; } = [];

    /// <summary>True if the agent only inspects, but the platform or <c>configure</c> has put it into a hosts file.</summary>
    public bool IsNamedByOthers { get; init; }

    /// <summary>Whether containerd reads the files only through a link, which a probe has to confirm.</summary>
    public bool IsLinked { get; init; }

    /// <summary>What keeps the agent from writing until a person acts; otherwise null.</summary>
    public NodeFinding? Obstacle { get; init; }

    public static HostsState BlockedBy(NodeFinding obstacle) =>
        new(HostsStep.Failed, $"{obstacle.Message}. {obstacle.Remedy}") { Obstacle = obstacle };
}
