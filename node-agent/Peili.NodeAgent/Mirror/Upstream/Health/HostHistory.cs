namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>One host's answer to a request, and its earlier successes.</summary>
/// <param name="Answer">The answer; null while it is pending.</param>
/// <param name="HasWorkedHere">True if the host has confirmed any manifest to this node.</param>
/// <param name="HasServed">True if it has confirmed a manifest of this repository to any node.</param>
internal sealed record HostHistory(HostAnswer? Answer, bool HasWorkedHere, bool HasServed)
{
    public bool HasWorked => HasWorkedHere || HasServed;

    /// <summary>True if the host has failed, or has not answered yet.</summary>
    public bool IsFailing => Answer is not { IsOutage: false };
}
