using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;

namespace Peili.Pulls.Tests;

/// <summary>Nodes that want one new image at the same time, from an upstream that is slower than their links.</summary>
public abstract class ColdStartTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    private const long LayerSize = 16_000_000;
    private const long UpstreamBits = 64_000_000;
    private const long SlowBits = 8_000_000;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    [Fact]
    [RunsAlone]
    public async Task An_image_that_all_nodes_pull_at_once_leaves_upstream_once()
    {
        await PrepareHerdAsync();
        var image = await LayersAsync(4);

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)));

        foreach (var node in Nodes.Cluster.Nodes)
        {
            await ShouldHoldAsync(node, image.Image);
        }

        var ratio = await UpstreamRatioAsync(image);
        Report($"upstream sent {ratio:0.00} x the image for {Nodes.Cluster.Nodes.Count} nodes");
        ratio.ShouldBeLessThanOrEqualTo(1.05, Nodes.ReadAgentLogs());
    }

    [Fact]
    [RunsAlone]
    public async Task A_manifest_that_all_nodes_want_at_once_counts_once_against_a_rate_limit()
    {
        await PrepareHerdAsync();
        var image = await SmallImageAsync();

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)));

        var requests = await Upstream.ReadRequestsAsync(Cancelled);
        requests.Count(request => request.Method == "GET" && request.Target.Contains("/manifests/", StringComparison.Ordinal))
            .ShouldBe(1, Nodes.ReadAgentLogs());
    }

    [Fact]
    public async Task When_the_origin_dies_in_the_middle_the_others_get_the_image_all_the_same()
    {
        await PrepareHerdAsync();
        var image = await LayersAsync(1);
        var pulls = Nodes.Cluster.Nodes.ToDictionary(node => node, node => node.Containerd.PullAsync(image.ByTag, s_patience, Cancelled));
        var origin = await FindOriginAsync(image);
        await origin.Agent.KillAsync();
        await origin.Containerd.StopAsync(Signal.Kill, Cancelled);

        foreach (var (node, pull) in pulls.Where(pull => pull.Key != origin))
        {
            var result = await pull;
            result.Error.ShouldBeNull($"{node.Name}\n{Nodes.ReadAgentLogs()}");
            await ShouldHoldAsync(node, image.Image);
        }

        await pulls[origin];
        await origin.Containerd.StartAsync(Cancelled);
        Report($"the origin was killed: upstream sent {await UpstreamRatioAsync(image):0.00} x the image, the last pull took {pulls.Where(pull => pull.Key != origin).Max(pull => pull.Value.Result.Elapsed.TotalSeconds):0.0} s");
    }

    [Fact]
    public async Task When_the_agents_of_a_parent_and_of_trackers_die_in_the_middle_every_pull_succeeds()
    {
        await PrepareHerdAsync();
        var image = await LayersAsync(1);
        var pulls = Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)).ToArray();
        var origin = await FindOriginAsync(image);
        foreach (var node in Nodes.Cluster.Nodes.Where(node => node != origin).Take(2))
        {
            await node.Agent.KillAsync();
        }

        await Task.WhenAll(pulls);
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await ShouldHoldAsync(node, image.Image);
        }
    }

    [Fact]
    public async Task Wrong_bytes_of_a_node_that_is_fetching_are_never_committed()
    {
        await PrepareHerdAsync();
        var image = await LayersAsync(1);
        var broken = Nodes.First.Containerd.PullAsync(image.ByTag, s_patience, Cancelled);
        (await FindOriginAsync(image)).ShouldBe(Nodes.First);
        Corrupt(Nodes.First, image.Image.Layers[0]);

        foreach (var node in Nodes.Cluster.Nodes.Skip(1))
        {
            await PullTwiceIfRefusedAsync(node, image.ByTag);
            await ShouldHoldAsync(node, image.Image);
        }

        // Its own containerd hashed what it wrote, and finds at unpacking what the disk has made of it.
        (await broken).Succeeded.ShouldBeFalse();
    }

    [Fact]
    [RunsAlone]
    public async Task While_the_upstream_hesitates_the_image_still_leaves_it_once()
    {
        await PrepareHerdAsync();
        Upstream.Hesitate(true);
        try
        {
            var image = await LayersAsync(1);
            await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)));
            var ratio = await UpstreamRatioAsync(image);
            Report($"each blob six seconds late: upstream sent {ratio:0.00} x the image");
            ratio.ShouldBeLessThanOrEqualTo(1.05, Nodes.ReadAgentLogs());
        }
        finally
        {
            Upstream.Hesitate(false);
        }
    }

    [Fact]
    public async Task When_the_upstream_turns_away_all_requests_in_the_middle_every_pull_succeeds()
    {
        await PrepareHerdAsync();
        var image = await LayersAsync(1);
        var pulls = Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)).ToArray();
        await WaitForAllAsync(image);
        Upstream.Refuse(true);
        try
        {
            await Task.WhenAll(pulls);
        }
        finally
        {
            Upstream.Refuse(false);
        }
    }

    [Fact]
    public async Task When_the_upstream_goes_off_in_the_middle_every_pull_ends_and_the_next_one_succeeds()
    {
        await PrepareAsync();

        // At the usual rate, the download can end before a busy machine has stopped the registry.
        await Upstream.Machine.LimitSendingAsync(SlowBits, Cancelled);
        var image = await LayersAsync(1);
        var pulls = Nodes.Cluster.Nodes.Select(node => node.Containerd.PullAsync(image.ByTag, s_patience, Cancelled)).ToArray();
        await WaitForAllAsync(image);
        Upstream.Refuse(true);
        await Upstream.StopAsync();
        try
        {
            (await Task.WhenAll(pulls)).ShouldAllBe(pull => !pull.Succeeded, "nobody has all of the image");
        }
        finally
        {
            Upstream.Refuse(false);
            await Upstream.Machine.LimitSendingAsync(UpstreamBits, Cancelled);
            await Upstream.StartAsync(Cancelled);
        }

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => PullPatientlyAsync(node, image)));
        Report($"upstream was off for a while: it sent {await UpstreamRatioAsync(image):0.00} x the image");
    }

    [Fact]
    [RunsAlone]
    public async Task A_slow_origin_with_a_thin_way_to_upstream_is_left_by_nodes_that_have_measured_it()
    {
        await PrepareUsualAgentsAsync();

        // The others know from one pull each how fast this upstream is.
        foreach (var node in Nodes.Cluster.Nodes.Skip(1))
        {
            await PullPatientlyAsync(node, await LayersAsync(1));
        }

        await Upstream.ForgetRequestsAsync(Cancelled);

        await Nodes.First.Machine.LimitReceivingFromAsync(Upstream.Machine, SlowBits, Cancelled);
        try
        {
            var image = await LayersAsync(2);
            var slow = Nodes.First.Containerd.PullAsync(image.ByTag, s_patience, Cancelled);
            await EventuallyAsync(() => Task.FromResult(image.Image.Layers.All(layer => WrittenOf(Nodes.First, layer) > 0)));

            // Far below what the others have measured, however busy the machine was then.
            await Nodes.First.Machine.LimitReceivingFromAsync(Upstream.Machine, SlowBits / 6, Cancelled);
            await Task.WhenAll(Nodes.Cluster.Nodes.Skip(1).Select(node => PullPatientlyAsync(node, image)));
            var wasDone = image.Image.Layers.All(Nodes.First.Containerd.Content.Has);
            await Nodes.First.Machine.LimitReceivingAsync(null, Cancelled);
            (await slow).Error.ShouldBeNull();
            wasDone.ShouldBeFalse(Nodes.ReadAgentLogs());
            (await UpstreamRatioAsync(image)).ShouldBeLessThan(3.5, "not every node goes upstream itself");
        }
        finally
        {
            await Nodes.First.Machine.LimitReceivingAsync(null, CancellationToken.None);
        }
    }

    [Fact]
    [RunsAlone]
    public async Task A_slow_origin_behind_a_full_link_is_left_by_nodes_that_have_measured_nothing()
    {
        await PrepareUsualAgentsAsync();
        await Nodes.First.Machine.LimitReceivingAsync(SlowBits / 2, Cancelled);
        try
        {
            var image = await LayersAsync(2);
            var slow = Nodes.First.Containerd.PullAsync(image.ByTag, s_patience, Cancelled);
            await EventuallyAsync(() => Task.FromResult(image.Image.Layers.All(layer => IngestOf(Nodes.First, layer) is not null)));

            await Task.WhenAll(Nodes.Cluster.Nodes.Skip(1).Select(node => PullPatientlyAsync(node, image)));

            var wasDone = image.Image.Layers.All(Nodes.First.Containerd.Content.Has);
            await Nodes.First.Machine.LimitReceivingAsync(null, Cancelled);
            (await slow).Error.ShouldBeNull();
            wasDone.ShouldBeFalse(Nodes.ReadAgentLogs());
            var ratio = await UpstreamRatioAsync(image);
            Report($"behind a full link: upstream sent {ratio:0.00} x the image");
            ratio.ShouldBeLessThan(3.5, "not every node goes upstream itself");
        }
        finally
        {
            await Nodes.First.Machine.LimitReceivingAsync(null, CancellationToken.None);
        }
    }

    private UpstreamRegistry Upstream => Nodes.Cluster.Upstream;

    private Task WaitForAllAsync(PushedImage image) => EventuallyAsync(() => Task.FromResult(
        Nodes.Cluster.Nodes.All(node => IngestOf(node, image.Image.Layers[0]) is not null)
        && Nodes.Cluster.Nodes.Any(node => WrittenOf(node, image.Image.Layers[0]) > LayerSize / 4)));

    private async Task PrepareHerdAsync()
    {
        await PrepareAsync();
        await Upstream.Machine.LimitSendingAsync(UpstreamBits, Cancelled);
    }

    /// <summary>Restarts the agents with the options that users have. The shared nodes are more patient.</summary>
    private async Task PrepareUsualAgentsAsync()
    {
        await PrepareHerdAsync();
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await node.Agent.StopAsync(Cancelled);
            await node.Agent.StartAsync(Nodes.OptionsOf() with { ExtraArguments = [] }, Cancelled);
        }

        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
    }

    private Task<PushedImage> LayersAsync(int layers) =>
        Nodes.PublishAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed(), Layers = [.. Enumerable.Repeat(new LayerRecipe(LayerSize), layers)] }, Cancelled);

    private async Task PullPatientlyAsync(ClusterNode node, PushedImage image)
    {
        var result = await node.Containerd.PullAsync(image.ByTag, s_patience, Cancelled);
        result.Error.ShouldBeNull($"{node.Name}\n{Nodes.ReadAgentLogs()}");
    }

    /// <summary>The node that fetches the image's first layer from upstream, once a part of it has come.</summary>
    private async Task<ClusterNode> FindOriginAsync(PushedImage image)
    {
        ClusterNode? origin = null;
        await EventuallyAsync(async () =>
        {
            foreach (var node in Nodes.Cluster.Nodes)
            {
                var relay = (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("relay");
                if (relay.GetProperty("origins").GetInt32() > 0 && WrittenOf(node, image.Image.Layers[0]) > LayerSize / 4)
                {
                    origin = node;
                }
            }

            return origin is not null;
        });
        return origin!;
    }

    private static Ingest? IngestOf(ClusterNode node, BlobDescriptor layer) =>
        node.Containerd.Content.ReadIngests().FirstOrDefault(ingest => ingest.Reference.Contains(layer.Hex, StringComparison.Ordinal));

    private static long WrittenOf(ClusterNode node, BlobDescriptor layer) => IngestOf(node, layer)?.Written ?? 0;

    /// <summary>Changes a byte that has been written, as a failing disk would.</summary>
    private static void Corrupt(ClusterNode node, BlobDescriptor layer)
    {
        // The empty ingests of probes come and go.
        var data = Directory.EnumerateDirectories(Path.Combine(node.Containerd.Content.Root, "ingest"))
            .Where(directory => new FileInfo(Path.Combine(directory, "data")) is { Exists: true, Length: > 0 })
            .Single(directory => File.ReadAllText(Path.Combine(directory, "ref")).Contains(layer.Hex, StringComparison.Ordinal));
        using var file = new FileStream(Path.Combine(data, "data"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = LayerSize / 8;
        var value = file.ReadByte();
        file.Position = LayerSize / 8;
        file.WriteByte((byte)~value);
    }
}
