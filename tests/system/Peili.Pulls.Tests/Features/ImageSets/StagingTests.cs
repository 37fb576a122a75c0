using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Staging on every release of containerd. PEILI_TEST_KILLS sets how often the agent is killed, PEILI_TEST_SEED when.</summary>
public abstract class StagingTests(MirroredCluster nodes) : StagingTest(nodes)
{
    [Fact]
    public async Task Staged_image_has_no_record_and_its_pull_fetches_no_layer()
    {
        await PrepareAsync();
        await ListLastingSnapshotsAsync();
        var image = await HoldAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }.WithIndex());
        var pulledBefore = await ReadMetricAsync("peili_agent_staging_ended_total{outcome=\"pulled\"}");
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);

        await StageAsync([$"{image.ByTag}@{image.Image.Root.Digest}"]);
        await WaitForAsync(StagingState.Staged);

        (await Snapshots.VerifyAsync(Node, image.Image)).ShouldBe(2);
        (await CtrAsync("images", "ls")).ShouldNotContain(image.Image.Root.Digest);
        (await ListLeasesAsync()).ShouldHaveSingleItem().ShouldContain("containerd.io/gc.expire");
        (await ReadMetricAsync("peili_agent_staging_held_bytes")).ShouldBeGreaterThan(2 * image.Image.Layers[1].Size);
        (await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled)).ShouldNotContain(request => request.BodyBytes > 10_000);

        var received = Node.Machine.ReadLinkCounters();
        await PullAsync(Node, image.ByTag);
        (Node.Machine.ReadLinkCounters().Received - received.Received).ShouldBeLessThan(image.Image.Layers[1].Size / 2);
        await WaitForAsync(StagingState.Pulled);
        await WaitForNoLeaseAsync();
        await ShouldHoldAsync(Node, image.Image);
        (await Snapshots.VerifyAsync(Node, image.Image)).ShouldBe(2);
        (await ReadMetricAsync("peili_agent_staging_ended_total{outcome=\"pulled\"}")).ShouldBe(pulledBefore + 1);

        await Node.Containerd.RemoveImageAsync(image.ByTag, Cancelled);
        await WaitForNoLeaseAsync();
        (await Snapshots.VerifyAsync(Node, image.Image)).ShouldBe(0);
        await WaitForAsync(StagingState.Pulled);
    }

    [Fact]
    public async Task Layer_with_a_wrong_diffID_is_never_committed()
    {
        await PrepareAsync();
        var before = await ListLastingSnapshotsAsync();
        var (built, claimed) = await BuildWithWrongDiffIdAsync();
        var image = await Nodes.Cluster.Upstream.PushAsync(built, "test/wrong", "v1", Cancelled);
        (await Nodes.First.Containerd.RunCtrAsync(["content", "fetch", "--plain-http", image.ByDigest], Cancelled)).OutputOrThrow("fetch");

        await StageAsync(image);

        (await WaitForAsync(StagingState.Failed)).Failures.ShouldHaveSingleItem().Message.ShouldEndWith($"the config names {claimed}");
        await WaitForNoLeaseAsync();
        (await Snapshots.ListAsync(Node)).ShouldBe(before);
    }

    [Fact]
    public async Task No_layer_is_started_while_a_pull_runs()
    {
        await PrepareAsync();
        await ListLastingSnapshotsAsync();
        var (staged, slow) = (await HoldAsync(new LayerRecipe(1000)), await OneLayerAsync(20_000_000));
        await Nodes.Cluster.Upstream.Machine.LimitSendingAsync(400_000, Cancelled);
        var pull = Node.Containerd.PullAsync(slow.ByTag, cancellationToken: Cancelled);
        try
        {
            await EventuallyAsync(() => Task.FromResult(Node.Containerd.Content.ReadIngests().Any(ingest => ingest.Total > 1_000_000)));
            await StageAsync(staged);
            await EventuallyAsync(async () => (await ListLeasesAsync()).Length == 1);

            // Without the pause, the layer follows its lease within milliseconds.
            await Task.Delay(TimeSpan.FromSeconds(1), Cancelled);
            Node.Containerd.Content.Has(staged.Image.Layers[0]).ShouldBeFalse();
        }
        finally
        {
            await Nodes.Cluster.Upstream.Machine.LimitSendingAsync(null, Cancelled);
        }

        (await pull).Error.ShouldBeNull();
        await WaitForAsync(StagingState.Staged);
    }

    [Fact]
    public async Task Killed_agent_leaves_no_wrong_snapshot_and_after_its_next_list_no_lease()
    {
        await PrepareAsync();
        var before = await ListLastingSnapshotsAsync();
        var seed = ReadNumber("PEILI_TEST_SEED", Random.Shared.Next());
        var random = new Random(seed);
        var image = await HoldAsync([.. Enumerable.Range(0, 3).Select(layer => LayerOfManyFiles(layer, random))]);
        await StageAsync(image);
        var start = await WaitForLeaseAsync();
        await WaitForAsync(StagingState.Staged);
        var duration = Stopwatch.GetElapsedTime(start);
        List<string> points = [];
        await ListLastingSnapshotsAsync();

        for (var kills = ReadNumber("PEILI_TEST_KILLS", 1); kills > 0; kills--)
        {
            await StageAsync(image);
            await WaitForLeaseAsync();
            await Task.Delay(duration * random.NextDouble(), Cancelled);
            await Node.Agent.KillAsync();

            var isUnpacking = Array.Exists(await Snapshots.ListAsync(Node), line => line.StartsWith("extract", StringComparison.Ordinal));
            var step = isUnpacking ? "unpacking" : Node.Containerd.Content.ReadIngests().Count > 0 ? "fetching" : "between";
            points.Add($"{await Snapshots.VerifyAsync(Node, image.Image)} committed, {step}");
            (await ListLeasesAsync()).ShouldHaveSingleItem();
            await PrepareAsync();
            await StageAsync(Array.Empty<string>());
            await WaitForNoLeaseAsync();
            (await Snapshots.ListAsync(Node)).ShouldBe(before, $"seed {seed}");
            Node.Containerd.Content.ReadIngests().ShouldBeEmpty($"seed {seed}");
        }

        var counts = points.Order(StringComparer.Ordinal).CountBy(point => point, StringComparer.Ordinal);
        Report($"kills with seed {seed}: {string.Join("; ", counts)}");
        await StageAsync(image);
        await WaitForAsync(StagingState.Staged);
        await PullAsync(Node, image.ByTag);
        (await Snapshots.VerifyAsync(Node, image.Image)).ShouldBe(3);
    }

    /// <summary>Ends the staging of earlier tests, and lists the snapshots of pulled images.</summary>
    protected async Task<string[]> ListLastingSnapshotsAsync()
    {
        await StageAsync(Array.Empty<string>());
        await WaitForNoLeaseAsync();
        return await Snapshots.ListAsync(Node);
    }

    private static int ReadNumber(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var number) ? number : otherwise;

    private static async Task<BlobDescriptor> RewriteAsync(BuiltImage image, BlobDescriptor blob, Action<JsonNode> change)
    {
        var document = JsonNode.Parse(await File.ReadAllTextAsync(image.PathOf(blob), Cancelled))!;
        change(document);
        var bytes = Encoding.UTF8.GetBytes(document.ToJsonString());
        var changed = blob with { Digest = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}", Size = bytes.Length };
        await File.WriteAllBytesAsync(image.PathOf(changed), bytes, Cancelled);
        return changed;
    }

    private async Task<long> WaitForLeaseAsync()
    {
        await EventuallyAsync(async () => (await ListLeasesAsync()).Length > 0, () => "no lease");
        return Stopwatch.GetTimestamp();
    }

    private LayerRecipe LayerOfManyFiles(int layer, Random random)
    {
        var (source, bytes) = (Path.Combine(Nodes.Cluster.Directory, $"file{layer}"), new byte[10_000]);
        random.NextBytes(bytes);
        File.WriteAllBytes(source, bytes);
        ImageFile[] files = [.. Enumerable.Range(0, 300).Select(file => new ImageFile($"{layer}/{file}", source))];
        return new LayerRecipe(0) { Gzip = true, Files = files };
    }

    private async Task<(BuiltImage Image, string Claimed)> BuildWithWrongDiffIdAsync()
    {
        var image = await Nodes.Cluster.BuildAsync(new ImageRecipe { Seed = MirroredCluster.NextSeed() }, Cancelled);
        var claimed = $"sha256:{new string('a', 64)}";
        var config = await RewriteAsync(image, image.Platforms[0].Config, document => document["rootfs"]!["diff_ids"]![1] = claimed);
        var manifest = await RewriteAsync(image, image.Root, document => document["config"]!["digest"] = config.Digest);
        return (image with { Root = manifest, Platforms = [image.Platforms[0] with { Manifest = manifest, Config = config }] }, claimed);
    }
}
