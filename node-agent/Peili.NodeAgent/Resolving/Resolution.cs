using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>Who resolves a name for one pull.</summary>
/// <param name="Outcome">The decision.</param>
/// <param name="Answer">The registry's answer to the pull's request; null if the agent has none.</param>
internal sealed record Resolution(ResolutionOutcome Outcome, HostAnswer? Answer = null);
