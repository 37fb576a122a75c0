namespace Peili.Kubectl.Features.Coverage;

/// <summary>The agents of one DaemonSet. They have the same options, so one of them answers for all.</summary>
internal sealed record AgentSet(string Mirror, string Flavor);
