using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Nodes;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Tests.Rules;

/// <summary>How outages are summed up, and how many writes they cause.</summary>
public sealed class OutageRulesTests
{
    private static readonly DateTimeOffset s_start = DateTimeOffset.UnixEpoch.AddYears(56);

    [Fact]
    public void Outage_has_the_earliest_time_and_the_most_frequent_cause()
    {
        var stored = new NodeMirrorStatusStatus
        {
            Upstreams = [new UpstreamStatus
            {
                Host = "quay.io", State = UpstreamState.Down, Since = s_start, Reason = "Timeout", Message = "m",
            }],
        };

        var outages = RegistryOutages.Of(
        [
            ("a", Down("Timeout", seconds: 1), null),
            ("c", Down("RateLimited", seconds: 2), null),
            ("b", Down("RateLimited", seconds: 3), null),
            ("unreachable", Down("Timeout", seconds: 0) with { UnreachableSince = s_start }, stored),
            ("recovered", new AgentReport { Reply = new StatusReply() }, stored),
            ("not-asked", null, stored),
        ]);

        outages.ShouldBe(
        [
            new RegistryOutage
            {
                Host = "docker.io", Nodes = 3, Since = s_start.AddSeconds(1), Reason = "RateLimited", Message = "b: error",
            },
            new RegistryOutage { Host = "quay.io", Nodes = 1, Since = s_start, Reason = "Timeout", Message = "not-asked: m" },
        ]);
    }

    [Fact]
    public void Registry_that_flaps_on_5000_nodes_causes_5_writes_a_second_and_starves_no_node()
    {
        var pacer = new WritePacer(NodeStatusWriter.UpstreamInterval);
        string[] nodes = [.. Enumerable.Range(0, 5000).Select(number => $"n{number}")];
        var written = new HashSet<string>();

        // Every 10 s each node has changed again, and is reconciled.
        for (var second = 0; second <= 1000; second += 10)
        {
            string[] writing = [.. nodes.Where(node => pacer.TryAcquire(node, s_start.AddSeconds(second)) is null)];
            writing.Length.ShouldBeLessThanOrEqualTo(50);
            written.UnionWith(writing);
        }

        written.Count.ShouldBe(nodes.Length);
    }

    private static AgentReport Down(string reason, int seconds)
    {
        var since = s_start.AddSeconds(seconds).ToUnixTimeMilliseconds();
        var registry = new UpstreamRegistry { Host = "docker.io", Down = true, Since = since, Reason = reason, Message = "error" };
        return new AgentReport { Reply = new StatusReply { Upstreams = { registry } } };
    }
}
