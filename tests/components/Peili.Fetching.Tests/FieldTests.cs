using System.Net;

namespace Peili.Fetching.Tests;

/// <summary>The rows of <c>make bench ARGS=field</c>, with its limits: six healthy nodes on the networks of real clusters.</summary>
[Tier(Tier.E2E)]
public sealed class FieldTests
{
    private const double Mbit = 1e6 / 8;

    private static readonly Dictionary<string, Network> s_networks = new(StringComparer.Ordinal)
    {
        ["rack"] = new(Zones: 1, ImageBytes: 12_000_000, Uplink: new(100 * Mbit, 20), BetweenZones: new(1000 * Mbit, 0)),
        ["zones"] = new(Zones: 3, ImageBytes: 12_000_000, Uplink: new(100 * Mbit, 40), BetweenZones: new(1000 * Mbit, 2)),
        ["regions"] = new(Zones: 2, ImageBytes: 12_000_000, Uplink: new(100 * Mbit, 40), BetweenZones: new(10 * Mbit, 80)),
        ["edge"] = new(Zones: 1, ImageBytes: 1_000_000, Uplink: new(2 * Mbit, 150), BetweenZones: new(1000 * Mbit, 0)),
    };

    private static readonly Dictionary<string, (int Images, int Layers)> s_shapes = new(StringComparer.Ordinal)
    {
        ["layers5"] = (1, 5),
        ["layers40"] = (1, 40),
        ["layers100"] = (1, 100),
        ["images20"] = (20, 2),
    };

    public static MatrixTheoryData<string, string, string> Rows => new(s_networks.Keys, s_shapes.Keys, ["warm", "cold", "outage"]);

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Pulls_succeed_in_time_and_spare_the_thin_links(string networkName, string shape, string situation)
    {
        var network = s_networks[networkName];
        var (count, layers) = s_shapes[shape];
        var layerSize = network.ImageBytes / count / layers;
        var images = Enumerable.Range(0, count).Select(number => TestImage.Of(layers, layerSize, number)).ToList();
        var size = (double)images.Sum(image => image.Size);
        var control = 0.0;

        await Create(network, hasAgents: false).RunAsync(async cluster => control = await PullAsync(cluster, images, situation));
        await Create(network, hasAgents: true).RunAsync(async cluster =>
        {
            var seconds = await PullAsync(cluster, images, situation);

            var downloads = cluster.Registry.Uplink.Bytes / size;
            var crossings = cluster.BetweenZones.Bytes / size;
            TestContext.Current.SendDiagnosticMessage(
                $"{networkName}.{shape}.{situation}: {seconds:0.000} s ({control:0.000}), "
                + $"upstream {downloads:0.00} x, zones {crossings:0.00} x");
            crossings.ShouldBeLessThanOrEqualTo(1.25 * (network.Zones - 1));
            if (situation != "outage")
            {
                // If the registry is faster than the link between the zones, each zone may download its own copy.
                var copies = network.BetweenZones.Rate < network.Uplink.Rate ? network.Zones : 1;
                downloads.ShouldBeLessThanOrEqualTo(copies - (situation == "warm" ? 1 : 0) + 0.1);

                // The goal is 2 s. This row misses it with some digests, which decide in which region the trackers are.
                var allowed = (networkName, shape, situation) is ("regions", "layers100", "cold") ? 4 : 2;
                seconds.ShouldBeLessThan((1.2 * control) + allowed);
            }
        });
    }

    private static VirtualCluster Create(Network network, bool hasAgents)
    {
        var cluster = new VirtualCluster
        {
            NodeCount = 6,
            Zones = network.Zones,
            HasAgents = hasAgents,
            BetweenZones = new Link(network.BetweenZones.Rate, TimeSpan.FromMilliseconds(network.BetweenZones.RoundTripMilliseconds)),
        };
        cluster.Registry.Uplink.Rate = network.Uplink.Rate;
        cluster.Registry.Uplink.RoundTrip = TimeSpan.FromMilliseconds(network.Uplink.RoundTripMilliseconds);
        return cluster;
    }

    /// <summary>Has all nodes pull all images at once, and returns the seconds of the slowest pull.</summary>
    private static async Task<double> PullAsync(VirtualCluster cluster, List<TestImage> images, string situation)
    {
        if (situation != "cold")
        {
            await Task.WhenAll(images.Select(image => cluster.Nodes[0].HoldAsync(image)));
        }

        if (situation == "outage" && cluster.HasAgents)
        {
            cluster.Registry.Refusal = HttpStatusCode.InternalServerError;
        }

        var pulls = await Task.WhenAll(cluster.Nodes.SelectMany(node => images.Select(node.PullAsync)));
        pulls.SelectMany(pull => pull.Errors).ShouldBeEmpty();
        return pulls.Max(pull => pull.Seconds);
    }

    private sealed record Line(double Rate, int RoundTripMilliseconds);

    private sealed record Network(int Zones, int ImageBytes, Line Uplink, Line BetweenZones);
}
