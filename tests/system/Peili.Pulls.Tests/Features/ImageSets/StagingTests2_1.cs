using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Staging where containerd pulls through its transfer service, and what does not depend on the release.</summary>
public sealed class StagingTests2_1(StagingTests2_1.TwoNodes nodes) : StagingTests(nodes), IClassFixture<StagingTests2_1.TwoNodes>
{
    [Fact]
    public async Task Each_image_that_cannot_be_staged_has_its_cause_and_a_late_one_is_staged()
    {
        await PrepareAsync();
        var late = await SmallImageAsync();
        var foreign = await Nodes.PublishAsync(
            new ImageRecipe { Seed = MirroredCluster.NextSeed(), Platforms = ["linux/s390x"] }, Cancelled);
        (await Nodes.First.Containerd.RunCtrAsync(["content", "fetch", "--plain-http", foreign.ByDigest], Cancelled))
            .OutputOrThrow("fetch");
        var filtered = $"{late.Registry}/filtered@{foreign.Image.Root.Digest}";

        await StageAsync([late.ByTag, "", foreign.ByDigest, filtered, late.ByDigest]);

        StagingState[] failures = [StagingState.Failed, StagingState.Failed, StagingState.PlatformMissing, StagingState.NotAllowed];
        var status = await WaitForAsync([.. failures, StagingState.NoSource]);
        status.Failures[0].Message.ShouldContain("name@sha256:");
        status.Failures[4].Message.ShouldBe($"no peer delivers {late.Image.Root.Digest}");
        await PullAndAnnounceAsync(Nodes.First, late);
        await WaitForAsync([.. failures, StagingState.Staged]);
        (await ReadMetricAsync("peili_agent_staging_images{state=\"staged\"}")).ShouldBe(1);
    }

    /// <summary>Probes of a silent registry overlap, so there is always such a lease.</summary>
    [Fact]
    public async Task Staging_does_not_wait_for_a_pull_that_has_no_manifest()
    {
        await PrepareAsync();
        var next = await HoldAsync(new LayerRecipe(1000));
        var probes = new List<string>();

        await CreateProbeLeaseAsync();
        await StageAsync(next);
        await EventuallyAsync(async () =>
        {
            await CreateProbeLeaseAsync();
            return Node.Containerd.Content.Has(next.Image.Layers[0]);
        });

        await CtrAsync(["leases", "rm", .. probes]);

        async Task CreateProbeLeaseAsync()
        {
            probes.Add($"probe-{probes.Count}");
            await CtrAsync("leases", "create", "--id", probes[^1], "--expires", "1h");
        }
    }

    [Fact]
    public async Task Release_and_cleanup_leave_no_lease()
    {
        await PrepareAsync();
        var image = await HoldAsync(new LayerRecipe(1000));
        await StageAsync(image);
        await WaitForAsync(StagingState.Staged);

        await AsOperatorAsync(async (client, agent) => (await client.ReleaseAsync(agent, Cancelled)).ShouldBeEmpty());
        (await ListLeasesAsync()).ShouldBeEmpty();
        await StageAsync(image);
        await WaitForAsync(StagingState.NotAllowed);
        await AsOperatorAsync((client, agent) => client.AcquireAsync(agent, Cancelled));
        await WaitForAsync(StagingState.Staged);

        await Node.Agent.KillAsync();
        var cleanup = await AgentCommand.RunAsync(Node, ["cleanup", "--state-path", Node.Agent.StatePath], Cancelled);
        cleanup.Output.ShouldContain("the leases of staged images");
        (await ListLeasesAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Nothing_is_staged_for_another_snapshotter()
    {
        await PrepareAsync();
        var image = await HoldAsync(new LayerRecipe(1000));
        var (file, table) = (Node.Containerd.ConfigurationFile, "[plugins.\"io.containerd.cri.v1.images\"]");
        var original = await File.ReadAllTextAsync(file, Cancelled);
        await File.WriteAllTextAsync(
            file, original.Replace(table, $"{table}\nsnapshotter = \"native\"", StringComparison.Ordinal), Cancelled);
        await Node.Containerd.RestartAsync(Signal.Kill, Cancelled);

        // The running containerd counts, not its file.
        await File.WriteAllTextAsync(file, original, Cancelled);
        try
        {
            await StageAsync(image);
            (await WaitForAsync(StagingState.Unsupported)).Failures[0].Message.ShouldBe("the snapshotter is native, not overlayfs");
        }
        finally
        {
            await Node.Containerd.RestartAsync(Signal.Kill, Cancelled);
        }

        await WaitForAsync(StagingState.Staged);
    }

    public sealed class TwoNodes() : MirroredCluster(new ClusterOptions { Nodes = 2, Node = new() { Containerd = ContainerdRelease.V2_1 } })
    {
        /// <summary>The disk of this machine may be full to any degree.</summary>
        protected override IReadOnlyDictionary<string, string> Environment { get; } =
            new Dictionary<string, string> { ["PEILI_KEEP_LAYERS_RELEASE_PERCENT"] = "100" };

        protected override IReadOnlyList<string> Arguments { get; } = ["--filter", "/filtered"];
    }
}
