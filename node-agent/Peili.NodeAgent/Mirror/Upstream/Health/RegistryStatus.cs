namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>The state of an upstream registry, as this node's containerd sees it.</summary>
/// <param name="Registry">The registry, as image names have it.</param>
/// <param name="IsUp">False during an outage, also one that affects only some images.</param>
/// <param name="Since">The time at which <paramref name="IsUp"/> last changed.</param>
/// <param name="Reason">The name of a <see cref="HostOutcome"/>; null while the registry is up.</param>
/// <param name="Message">The error; null while the registry is up.</param>
internal sealed record RegistryStatus(string Registry, bool IsUp, DateTimeOffset Since, string? Reason, string? Message);
