using System.Diagnostics.Metrics;
using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Status.Metrics;

/// <summary>The metrics of grants.</summary>
internal static class GrantMetrics
{
    public static void Add(Meter meter, GrantStatistics statistics)
    {
        meter.CreateObservableGauge(
            "peili.agent.repositories",
            () => CountRepositories(statistics),
            description: "Repositories that this node holds, by who has a grant: everybody, certain credentials, or none.");
        meter.CreateObservableCounter(
            "peili.agent.unverified_pulls",
            () => (long)(statistics.Read()?.UnverifiedPulls ?? 0),
            description: "Pulls that the nodes resolved without a grant. With privateImages: Verified they would have failed.");
    }

    private static Measurement<long>[] CountRepositories(GrantStatistics statistics)
    {
        var counts = statistics.Read() ?? new GrantCounts();
        return [Of("everybody", counts.Everybody), Of("credentials", counts.Credentials), Of("none", counts.None)];

        static Measurement<long> Of(string grant, uint count) => new(count, new KeyValuePair<string, object?>("grant", grant));
    }
}
