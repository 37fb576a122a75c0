using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Tests;

/// <summary>The question that most tests have for <see cref="RegistryHealth"/>.</summary>
internal static class HealthQuestions
{
    /// <summary>Probes a registry without credentials, and returns true if it answers.</summary>
    public static async Task<bool> IsUpAsync(
        this RegistryHealth health, string registry, RegistryPath? path, CancellationToken cancellationToken) =>
        await health.ProbeAsync(
            new ProbeRequest(registry, path), ProbeReuse.None, ProbeWait.Full, cancellationToken) is { IsOutage: false };
}
