using System.Globalization;
using System.Net;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests;

/// <summary>
/// Draws clusters and faults, and checks the three goals of <see cref="FetchPolicy"/>. PEILI_FETCH_ROUNDS sets the number of rounds, and
/// PEILI_FUZZ_SEED the first seed.
/// </summary>
public sealed class DrawnFaultTests
{
    private static readonly TestImage[] s_images = [TestImage.Of(2, 20_000_000), TestImage.Of(5, 2_400_000), TestImage.Of(40, 300_000)];

    private static readonly (string Name, Action<VirtualNode> Apply)[] s_faults =
    [
        ("falls silent", node => node.IsSilent = true),
        ("hangs", node => node.IsAgentHung = true),
        ("is killed", node => node.KillAgent()),
        ("sends 100 kB/s", node => node.Sending.Rate = 100e3),
        ("sends 1 MB/s", node => node.Sending.Rate = 1e6),
    ];

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(Read("PEILI_FUZZ_SEED", 1), Read("PEILI_FETCH_ROUNDS", TestScope.IsAll ? 20 : 8))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task In_an_outage_the_pull_succeeds_while_one_holder_works(int seed) => Draw(seed).RunAsync(async cluster =>
    {
        var random = new Random(seed);
        var image = s_images[random.Next(s_images.Length)];
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.HoldAsync(image)));
        cluster.Registry.Refusal = HttpStatusCode.ServiceUnavailable;
        ScheduleFaults(cluster, cluster.Nodes.Skip(2), random);

        var pull = await cluster.Nodes[0].PullAsync(image);

        pull.Errors.ShouldBeEmpty();
    });

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Nodes_stay_with_a_live_origin_however_thin_the_uplink_is(int seed) => Draw(seed).RunAsync(async cluster =>
    {
        var random = new Random(seed);
        var image = s_images[random.Next(1, s_images.Length)];
        cluster.Registry.Uplink.Rate = 100e3 * Math.Pow(100, random.NextDouble());
        cluster.Registry.Uplink.RoundTrip = TimeSpan.FromMilliseconds(random.Next(5, 300));

        var pulls = await Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            await cluster.WaitAsync(seconds: 2 * random.NextDouble());
            return await node.PullAsync(image);
        }));

        pulls.SelectMany(pull => pull.Errors).ShouldBeEmpty();
        ((double)cluster.Registry.Uplink.Bytes / image.Size).ShouldBeLessThan(1.1);
    });

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Faulty_holders_cost_at_most_a_fifth_and_a_few_seconds(int seed)
    {
        var random = new Random(seed);
        var image = s_images[random.Next(s_images.Length)];
        var control = 0.0;
        await Draw(seed, hasAgents: false).RunAsync(async cluster => control = (await cluster.Nodes[0].PullAsync(image)).Seconds);

        await Draw(seed).RunAsync(async cluster =>
        {
            var holders = cluster.Nodes.Skip(random.Next(1, cluster.NodeCount)).ToList();
            await Task.WhenAll(holders.Select(node => node.HoldAsync(image)));
            ScheduleFaults(cluster, holders, random);

            var pull = await cluster.Nodes[0].PullAsync(image);

            // The goal is 2 s. An image of more layers than download slots can miss it: see docs/architecture.md.
            var allowed = image.Layers.Count <= 3 ? 2 : 3.5;
            pull.Errors.ShouldBeEmpty();
            pull.Seconds.ShouldBeLessThan((1.2 * control) + allowed);
        });
    }

    private static int Read(string variable, int fallback) =>
        Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;

    private static VirtualCluster Draw(int seed, bool hasAgents = true)
    {
        var random = new Random(-seed * 7919);
        var cluster = new VirtualCluster
        {
            NodeCount = random.Next(3, 6),
            Release = VirtualCluster.ParseRelease(random.Next(2) == 0 ? "1.7" : "2.1"),
            HasAgents = hasAgents,
            Random = random,
        };

        // The policy's promise holds for a registry that takes at least this long for a request.
        cluster.Registry.Uplink.RoundTrip = TransferTiming.MinUpstreamLatency;
        return cluster;
    }

    /// <summary>Breaks each node, before the pull or in its first half second.</summary>
    private static void ScheduleFaults(VirtualCluster cluster, IEnumerable<VirtualNode> nodes, Random random)
    {
        foreach (var node in nodes)
        {
            var fault = s_faults[random.Next(s_faults.Length)];
            node.Sending.Rate = FaultScene.Watchable;
            cluster.Clock.Schedule(TimeSpan.FromMilliseconds(Math.Max(0, random.Next(-200, 500))), () =>
            {
                cluster.Trace(node.Name, fault.Name);
                fault.Apply(node);
            });
        }
    }
}
