using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The result of the agent's own request.</summary>
/// <param name="Answer">The answer that containerd would get too; null if the request settles nothing.</param>
/// <param name="Reason">The reason why it settles nothing.</param>
internal sealed record DirectResult(HostAnswer? Answer, ProbeReason Reason = ProbeReason.Unreachable)
{
    /// <summary>The outcome of a response that settles nothing; null if there was no response.</summary>
    public HostOutcome? Doubted { get; init; }

    /// <summary>True if the host was reached, and a pull with other credentials might get an answer.</summary>
    public bool DependsOnCredentials => Reason is ProbeReason.Login or ProbeReason.NodeCredentials;
}
