using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>One agent's knowledge of the registry: the result of its last probe.</summary>
internal sealed class ScriptedProbes(VirtualCluster cluster) : IRegistryHealth
{
    private RegistryCondition _condition;

    public RegistryCondition Read(string registry, bool mayRefresh = false) => _condition;

    public async Task<HostAnswer?> ProbeAsync(ProbeRequest request, ProbeReuse reuse, ProbeWait wait, CancellationToken cancellationToken)
    {
        await cluster.Clock.DelayAsync(cluster.Registry.Uplink.RoundTrip, cancellationToken);
        return Probe();
    }

    public void ProbeInBackground(ProbeRequest request) => cluster.Clock.Schedule(cluster.Registry.Uplink.RoundTrip, () => Probe());

    /// <summary>Learns the registry's state at once.</summary>
    public HostAnswer Probe()
    {
        var isUp = cluster.Registry.Refusal is null;
        _condition = new RegistryCondition(isUp, !isUp, Outage: null);
        return new HostAnswer(isUp ? HostOutcome.Found : HostOutcome.ServerError, $"{cluster.Registry.Refusal}");
    }
}
