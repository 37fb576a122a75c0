using System.Net;

namespace Peili.Fetching.Tests;

/// <summary>One of six nodes has a poor link, and none has pulled before.</summary>
public sealed class PoorNodeTests
{
    private const double Mbit = 1e6 / 8;

    private static readonly TestImage[] s_images = [TestImage.Of(3, 10_000_000), TestImage.Of(1, 30_000_000), TestImage.Of(5, 8_000_000)];

    [Flags]
    public enum Directions
    {
        None = 0,
        Receiving = 1,
        Sending = 2,
        Both = Receiving | Sending,
    }

    public static MatrixTheoryData<int, Directions> Places => new([0, 2], [Directions.Receiving, Directions.Sending, Directions.Both]);

    [Theory]
    [MemberData(nameof(Places))]
    public Task It_costs_the_others_at_most_a_fifth_and_four_seconds(int place, Directions directions) =>
        CheckAsync(s_images[0], place, directions, 10 * Mbit, "2.1", seed: 1);

    /// <summary>The test needs the origin's rate, which its first mebibytes show only after some seconds.</summary>
    [Theory]
    [InlineData(25, 3, 0, Directions.Both)]
    [InlineData(25, 3, 2, Directions.Both)]
    [InlineData(25, 3, 0, Directions.Receiving)]
    [InlineData(25, 3, 0, Directions.Sending)]
    [InlineData(25, 6, 0, Directions.Both)]
    [InlineData(15, 2, 0, Directions.Both)]
    public Task Among_nodes_with_thin_links_it_costs_a_fifth_and_eight_seconds(
        int megabits, int poorMegabits, int place, Directions directions) =>
        CheckAsync(s_images[0], place, directions, poorMegabits * Mbit, "2.1", seed: 1, goodRate: megabits * Mbit, maxDelay: 8);

    [Fact]
    public Task Nodes_that_have_left_it_form_one_chain_so_that_its_cost_does_not_grow_with_the_image() =>
        CheckAsync(TestImage.Of(4, 40_000_000), place: 0, Directions.Both, 10 * Mbit, "2.1", seed: 1, factor: 1);

    [Theory]
    [MemberData(nameof(DrawnFaultTests.Seeds), MemberType = typeof(DrawnFaultTests))]
    public Task So_does_a_drawn_one(int seed)
    {
        var random = new Random(seed);
        var image = s_images[random.Next(s_images.Length)];
        var directions = (Directions)random.Next(1, 4);
        return CheckAsync(image, random.Next(5), directions, random.Next(2, 17) * Mbit, random.Next(2) == 0 ? "1.7" : "2.1", seed);
    }

    [Theory]
    [InlineData(3, "2.1")]
    [InlineData(5, "2.1")]
    [InlineData(5, "1.7")]
    [InlineData(12, "2.1")]
    public Task So_does_one_that_is_the_only_holder(int layers, string release) =>
        CheckAsync(TestImage.Of(layers, 8_000_000), place: 0, Directions.Both, 10 * Mbit, release, seed: 1, isHolder: true, maxDelay: 5);

    /// <summary>It sends as fast as it has got the image from the registry, like a healthy node among equals.</summary>
    [Theory]
    [InlineData(3, 10_000_000, 1)]
    [InlineData(3, 10_000_000, 120)]
    [InlineData(30, 1_000_000, 1)]
    [InlineData(30, 1_200_000, 120)]
    public Task So_does_one_that_has_pulled_the_image_over_its_poor_link(int layers, int layerSize, int secondsBefore) =>
        new VirtualCluster { NodeCount = 5 }.RunAsync(async cluster =>
        {
            var image = TestImage.Of(layers, layerSize);
            cluster.Nodes[0].Receiving.Rate = 10 * Mbit;
            cluster.Nodes[0].Sending.Rate = 10 * Mbit;
            await cluster.Nodes[0].PullAsync(image);
            await cluster.WaitAsync(secondsBefore);

            var pulls = await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.PullAsync(image)));

            pulls.Max(pull => pull.Seconds).ShouldBeLessThan((1.2 * image.Size / cluster.Registry.Uplink.Rate) + 4);
        });

    [Fact]
    public Task Holder_is_left_if_all_nodes_send_much_slower_than_they_receive() => new VirtualCluster().RunAsync(async cluster =>
    {
        var image = s_images[0];
        foreach (var node in cluster.Nodes)
        {
            node.Receiving.Rate = 100 * Mbit;
            node.Sending.Rate = 10 * Mbit;
        }

        var control = await cluster.Nodes[0].PullAsync(image);
        await cluster.WaitAsync(seconds: 120);

        (await cluster.Nodes[1].PullAsync(image)).Seconds.ShouldBeLessThan((1.2 * control.Seconds) + 2);
    });

    /// <summary>It leaves the holder for the registry, and gains nothing by that.</summary>
    [Theory]
    [InlineData(Directions.Receiving)]
    [InlineData(Directions.Both)]
    public Task It_does_not_turn_its_children_away_from_a_good_holder(Directions directions) =>
        new VirtualCluster { NodeCount = 4 }.RunAsync(async cluster =>
        {
            var image = s_images[2];
            var poor = cluster.Nodes[1];
            await cluster.Nodes[0].HoldAsync(image);
            poor.Receiving.Rate = 10 * Mbit;
            poor.Sending.Rate = directions == Directions.Both ? 10 * Mbit : VirtualNode.LinkRate;
            cluster.Watch(poor.TryPullAsync(image));
            await cluster.WaitAsync(seconds: 6);

            await Task.WhenAll(cluster.Nodes.Skip(2).Select(node => node.PullAsync(image)));

            poor.FromRegistry.Bytes.ShouldBeGreaterThan(0);
            cluster.Nodes.Skip(2).Sum(node => node.FromRegistry.Bytes).ShouldBeLessThan(image.Size / 100);
        });

    /// <summary>One blob's probe finds the outage while another blob is already leaving the holder.</summary>
    [Theory]
    [InlineData(20)]
    [InlineData(60)]
    [InlineData(120)]
    [InlineData(200)]
    public Task Pulls_stay_with_a_poor_holder_if_the_registry_fails_before_they_leave_it(int roundTripMilliseconds) =>
        new VirtualCluster { NodeCount = 4 }.RunAsync(async cluster =>
        {
            var image = TestImage.Of(12, 500_000);
            await cluster.Nodes[0].HoldAsync(image);
            cluster.Nodes[0].Sending.Rate = 8 * Mbit;
            cluster.Nodes[0].Sending.RoundTrip = TimeSpan.FromMilliseconds(roundTripMilliseconds);
            var pulls = Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.TryPullAsync(image)));
            await cluster.WaitAsync(seconds: 0.1);

            cluster.Registry.Refusal = HttpStatusCode.ServiceUnavailable;

            (await pulls).ShouldAllBe(error => error == null);
        });

    [Theory]
    [MemberData(nameof(Places))]
    public Task Nodes_go_around_it_in_an_outage(int place, Directions directions) =>
        new VirtualCluster { NodeCount = 7 }.RunAsync(async cluster =>
        {
            var image = s_images[0];
            var holder = cluster.Nodes[^1];
            holder.Sending.Rate = 100 * Mbit;
            await holder.HoldAsync(image);
            cluster.Registry.Refusal = HttpStatusCode.ServiceUnavailable;
            var pulls = new List<Task<PullResult>>();
            foreach (var (index, node) in cluster.Nodes.SkipLast(1).Index())
            {
                SetLink(node, index == place ? directions : Directions.None, 10 * Mbit);
                pulls.Add(node.PullAsync(image));
                await cluster.WaitAsync(seconds: 0.1);
            }

            var seconds = (await Task.WhenAll(pulls)).Where((_, index) => index != place).Max(pull => pull.Seconds);

            TestContext.Current.SendDiagnosticMessage($"{directions} at {place}, 10 Mbit/s, in an outage: {seconds:0.0} s");
            seconds.ShouldBeLessThan((1.2 * image.Size / (100 * Mbit)) + 4, "behind the poor node it takes 24 s");
        });

    [Theory]
    [InlineData(Directions.Sending)]
    [InlineData(Directions.Both)]
    public Task Nodes_stay_with_it_in_an_outage_if_it_alone_has_just_pulled_the_image(Directions directions) =>
        new VirtualCluster { NodeCount = 4 }.RunAsync(async cluster =>
        {
            var image = s_images[0];
            var poor = cluster.Nodes[0];
            await poor.PullAsync(image);
            poor.Sending.Rate = 5 * Mbit;
            poor.Receiving.Rate = directions == Directions.Both ? 5 * Mbit : VirtualNode.LinkRate;
            cluster.Registry.Refusal = HttpStatusCode.ServiceUnavailable;

            var pulls = await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.PullAsync(image)));

            pulls.Max(pull => pull.Seconds).ShouldBeLessThan(1.1 * image.Size / poor.Sending.Rate);
        });

    [Fact]
    public Task Child_of_a_slow_origin_moves_to_a_node_that_has_got_the_blob_meanwhile() => new VirtualCluster().RunAsync(async cluster =>
    {
        cluster.Nodes[0].FromRegistry.Rate = 1e6;
        cluster.Watch(cluster.Nodes[0].TryPullAsync(s_images[1]));
        await cluster.WaitAsync(seconds: 1);
        var pull = cluster.Nodes[1].PullAsync(s_images[1]);
        await cluster.WaitAsync(seconds: 2);

        await cluster.Nodes[2].HoldAsync(s_images[1]);

        (await pull).Seconds.ShouldBeLessThan(6);
    });

    [Fact]
    public Task Comparison_that_met_only_slow_nodes_is_repeated() => new VirtualCluster { NodeCount = 3 }.RunAsync(async cluster =>
    {
        cluster.Nodes[0].Receiving.Rate = 10 * Mbit;
        cluster.Nodes[2].Receiving.Rate = 10 * Mbit;
        cluster.Watch(cluster.Nodes[0].TryPullAsync(s_images[1]));
        await cluster.WaitAsync(seconds: 0.5);
        var pull = cluster.Nodes[1].PullAsync(s_images[1]);
        await cluster.WaitAsync(seconds: 3);

        cluster.Nodes[2].Receiving.Rate = VirtualNode.LinkRate;

        (await pull).Seconds.ShouldBeLessThan(15, "behind the poor node it takes 24 s");
    });

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public Task One_that_began_long_before_does_not_set_the_pace(int nodes) =>
        new VirtualCluster { NodeCount = nodes }.RunAsync(async cluster =>
        {
            cluster.Nodes[0].Receiving.Rate = 10 * Mbit;
            cluster.Nodes[0].Sending.Rate = 10 * Mbit;
            cluster.Watch(cluster.Nodes[0].TryPullAsync(s_images[2]));
            await cluster.WaitAsync(seconds: 22);

            (await cluster.Nodes[1].PullAsync(s_images[2])).Seconds.ShouldBeLessThan(8, "behind the poor node it takes 32 s");
        });

    private static void SetLink(VirtualNode node, Directions poor, double poorRate, double goodRate = 100 * Mbit)
    {
        node.Receiving.Rate = poor.HasFlag(Directions.Receiving) ? poorRate : goodRate;
        node.Sending.Rate = poor.HasFlag(Directions.Sending) ? poorRate : goodRate;
    }

    private static async Task CheckAsync(
        TestImage image, int place, Directions directions, double rate, string release, int seed, double factor = 1.2,
        bool isHolder = false, double goodRate = 100 * Mbit, double maxDelay = 4)
    {
        var control = 0.0;
        await Create(hasAgents: false).RunAsync(async cluster => control = await RollOutAsync(cluster));
        await Create(hasAgents: true).RunAsync(async cluster =>
        {
            var seconds = await RollOutAsync(cluster);

            var downloads = (double)cluster.Registry.Uplink.Bytes / image.Size;
            var summary = $"{directions} at {place}, {rate / Mbit} Mbit/s, {image.Layers.Count} layers, {release}: "
                + $"{seconds:0.0} s ({control:0.0}), {downloads:0.0} downloads";
            TestContext.Current.SendDiagnosticMessage(summary);
            seconds.ShouldBeLessThan((factor * control) + maxDelay, summary);
            downloads.ShouldBeLessThan(3, summary);
        });

        VirtualCluster Create(bool hasAgents) =>
            new() { NodeCount = 6, HasAgents = hasAgents, Release = VirtualCluster.ParseRelease(release), Random = new Random(seed) };

        // The nodes begin one after the other, so that each has its place in the chain. Returns the seconds of the slowest good one.
        async Task<double> RollOutAsync(VirtualCluster cluster)
        {
            cluster.Registry.Uplink.Rate = 10_000 * Mbit;
            var pulls = new List<Task<PullResult>>();
            foreach (var (index, node) in cluster.Nodes.Index())
            {
                SetLink(node, index == place ? directions : Directions.None, rate, goodRate);
                if (index == place && isHolder)
                {
                    await node.HoldAsync(image);
                }
                else if (index == place)
                {
                    cluster.Watch(node.TryPullAsync(image));
                }
                else
                {
                    pulls.Add(node.PullAsync(image));
                }

                await cluster.WaitAsync(seconds: 0.1);
            }

            return (await Task.WhenAll(pulls)).Max(pull => pull.Seconds);
        }
    }
}
