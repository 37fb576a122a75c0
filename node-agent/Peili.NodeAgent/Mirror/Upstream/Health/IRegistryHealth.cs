using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>What the fetch engine knows of upstream registries.</summary>
internal interface IRegistryHealth
{
    /// <inheritdoc cref="RegistryHealth.Read"/>
    RegistryCondition Read(string registry, bool mayRefresh = false);

    /// <inheritdoc cref="RegistryHealth.ProbeAsync"/>
    Task<HostAnswer?> ProbeAsync(ProbeRequest request, ProbeReuse reuse, ProbeWait wait, CancellationToken cancellationToken);

    /// <inheritdoc cref="RegistryHealth.ProbeInBackground"/>
    void ProbeInBackground(ProbeRequest request);
}
