using Peili.AgentApi;
using System.Globalization;

namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class SetPlannerTests
{
    /// <summary>Longer than the longest backoff and a check of the tag, twice.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromMinutes(30);

    [Theory]
    [InlineData((int)NodeFault.Evicts)]
    [InlineData((int)NodeFault.FullDisk)]
    [InlineData((int)NodeFault.NoNetwork)]
    public void Broken_nodes_keep_no_other_from_the_image_or_from_a_moved_tag(int fault)
    {
        var cluster = new ModelCluster(Nodes(6));
        cluster.Nodes[..4].ForEach(node => node.Fault = (NodeFault)fault);

        cluster.Run(TimeSpan.FromMinutes(3));
        cluster.Nodes[4..].ShouldAllBe(node => node.Image == cluster.Published);
        cluster.MoveTag("amd64");
        cluster.Run(TimeSpan.FromMinutes(6));

        cluster.Nodes[4..].ShouldAllBe(node => node.Image == cluster.Published);
        (cluster.Status.Nodes.Ready, cluster.Status.Nodes.Failed).ShouldBe((2, 4));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_tag_that_the_agent_moves_back_is_reported_until_the_registry_has_a_working_image(bool pullSucceeds)
    {
        var cluster = Settled(new ModelCluster(Nodes(3)) { PullsAnyPlatform = pullSucceeds });
        cluster.Nodes.ForEach(node => node.MovesTagsBack = true);
        var working = cluster.Published;

        cluster.MoveTag("arm64");
        cluster.Run(s_settle);

        (cluster.Status.Images[0].Digest, cluster.Status.Images[0].Nodes).ShouldBe((working.Digest, 3));
        cluster.Condition("Degraded").Message.ShouldMatch("no match for platform|no image for linux/amd64");

        cluster.MoveTagBack(working);
        ShouldConverge(cluster);
    }

    [Fact]
    public void Without_its_agent_a_tag_that_moves_to_another_platform_costs_only_one_node_its_image()
    {
        var cluster = Settled(new ModelCluster(Nodes(6)));
        var working = cluster.Published;

        cluster.MoveTag("arm64");
        cluster.Run(s_settle);
        cluster.RestartOperator();
        cluster.Run(s_settle);

        cluster.Nodes.Count(node => node.Image == working).ShouldBe(5);
        var image = cluster.Status.Images[0];
        (image.Digest, image.DeletedAt, image.Nodes).ShouldBe((working.Digest, null, 5));
        cluster.Condition("Degraded").Message.ShouldContain("no match for platform");

        cluster.MoveTag("amd64");
        ShouldConverge(cluster);
    }

    [Fact]
    public void Copies_without_all_entries_finish_the_set_and_are_noted_until_one_has_them()
    {
        var cluster = new ModelCluster(Nodes(2));
        cluster.Nodes.ForEach(node => node.Gap = Oci.EntryGap.OtherEntry);

        cluster.Run(s_settle);

        cluster.Condition("Ready").Reason.ShouldBe("Complete");
        var degraded = cluster.Condition("Degraded");
        $"{degraded.Status} {degraded.Reason}".ShouldBe("False EntriesMissing");
        degraded.Message.ShouldContain($"containerd 2.1 and later may fail to pull {ModelCluster.Tag}");

        cluster.Nodes[0].Gap = Oci.EntryGap.None;
        cluster.Run(s_settle);
        cluster.Condition("Degraded").Reason.ShouldBe("AsExpected");
    }

    [Fact]
    public void The_failure_of_a_node_ends_with_the_node_although_the_set_is_still_short()
    {
        var cluster = new ModelCluster(Nodes(1));
        cluster.Nodes[0].Fault = NodeFault.FullDisk;
        cluster.Run(s_settle);
        cluster.Condition("Degraded").Status.ShouldBe("True");

        cluster.PullsHang = true;
        cluster.Nodes[0] = new ModelNode("replacement");
        cluster.Run(TimeSpan.FromSeconds(10));

        cluster.Status.Nodes.Ready.ShouldBe(0);
        cluster.Condition("Degraded").Status.ShouldBe("False", cluster.Condition("Degraded").Message);
    }

    [Theory]
    [InlineData(1, "PlatformWithoutCopy")]
    [InlineData(3, "AsExpected")]
    public void An_architecture_without_a_copy_is_named_and_gets_none_beyond_the_wanted_ones(int copies, string reason)
    {
        var cluster = new ModelCluster([.. Nodes(2), .. Nodes(2, "arm64")], copies);

        cluster.Run(s_settle);

        var degraded = cluster.Condition("Degraded");
        cluster.Status.Images[0].Nodes.ShouldBe(copies);
        cluster.Condition("Ready").Reason.ShouldBe("Complete");
        $"{degraded.Status} {degraded.Reason}".ShouldBe($"False {reason}");
        if (copies == 1)
        {
            var lacking = cluster.Nodes.Single(node => node.CanRun).Node.Architecture == "amd64" ? "arm64" : "amd64";
            degraded.Message.ShouldStartWith($"No linux/{lacking} node has a copy of {ModelCluster.Tag}.");
        }
    }

    /// <summary>One pod cannot pull twelve images, so the node of the other zone is busy for some of them.</summary>
    [Theory]
    [InlineData(LayerState.Filling, 6)]
    [InlineData(LayerState.Filling, 12)]
    [InlineData(LayerState.Complete, 12)]
    public void The_second_copy_goes_to_another_zone_although_nodes_are_fetching_layers_or_busy(LayerState layers, int count)
    {
        string[] images = [.. Enumerable.Range(0, count).Select(number => $"registry.test/app{number}:1")];
        var first = new ModelNode("first", zone: "a") { Layers = layers };
        var cluster = new ModelCluster([first, new("neighbour", zone: "a"), new("remote", zone: "b")], copies: 2, images: images);
        Array.ForEach(images, image => cluster.Bring(first, image));

        cluster.Run(s_settle);

        cluster.Nodes.Select(node => node.Images.Count).ShouldBe([count, 0, count]);
    }

    [Fact]
    public void Each_platform_has_its_own_canary()
    {
        var cluster = Settled(new ModelCluster([.. Nodes(3), .. Nodes(4, "arm64")]));

        cluster.MoveTag("amd64");
        cluster.Run(s_settle);

        cluster.Nodes[..3].ShouldAllBe(node => node.Image == cluster.Published);
        cluster.Nodes[3..].Count(node => node.CanRun).ShouldBe(3);
    }

    [Fact]
    public void In_an_outage_an_older_digest_on_one_node_does_not_move_the_tag()
    {
        var cluster = Settled(new ModelCluster(Nodes(3)));
        var older = cluster.Published;
        cluster.MoveTag("amd64");
        ShouldConverge(cluster);
        cluster.Events.Clear();

        cluster.IsRegistryDown = true;
        cluster.Nodes.Insert(0, new ModelNode("back") { Image = older });
        cluster.Run(s_settle, () => cluster.Status.Images[0].Digest.ShouldBe(cluster.Published.Digest));

        cluster.Events.ShouldBeEmpty();
        cluster.Condition("Degraded").Reason.ShouldBe("OtherDigest");
        cluster.IsRegistryDown = false;
        ShouldConverge(cluster);
    }

    [Fact]
    public void A_failed_check_on_a_node_that_has_the_image_degrades_nothing()
    {
        var cluster = Settled(new ModelCluster(Nodes(3)));

        cluster.Nodes[0].Fault = NodeFault.Evicts;
        cluster.Run(TimeSpan.FromMinutes(5), () => cluster.Condition("Degraded").Status.ShouldBe("False"));

        cluster.Events.ShouldBe(["Evicted"]);
    }

    [Theory]
    [InlineData(3, 5, "TooFewNodes")]
    [InlineData(0, 0, "NoNodes")]
    public void Without_enough_nodes_a_set_is_not_ready(int nodes, int copies, string reason)
    {
        var cluster = new ModelCluster(Nodes(nodes), copies);

        cluster.Run(TimeSpan.FromMinutes(2));

        (cluster.Condition("Ready").Status, cluster.Condition("Ready").Reason).ShouldBe(("False", reason));
        (cluster.Status.Nodes.Wanted, cluster.Status.Nodes.Ready).ShouldBe((copies, nodes));
    }

    [Fact]
    public void Aliases_count_once_in_the_size() =>
        Settled(new ModelCluster(Nodes(1), images: [ModelCluster.Tag, "registry.test/app:latest"])).Status.Size.ShouldBe("3M");

    [Fact]
    public void An_image_that_the_kubelet_keeps_removing_is_pulled_less_and_less_often()
    {
        var cluster = new ModelCluster(Nodes(1));

        for (var minute = 0; minute < 120; minute++)
        {
            cluster.Run(TimeSpan.FromMinutes(1));
            cluster.Nodes[0].Image = null;
        }

        cluster.AllPods.ShouldBeInRange(5, 15);
    }

    [Fact]
    public void A_set_that_waits_before_it_repairs_a_loss_says_so_until_the_image_stays()
    {
        var cluster = Settled(new ModelCluster(Nodes(1), copies: 1));
        for (var loss = 0; loss < 3; loss++)
        {
            cluster.Run(TimeSpan.FromMinutes(3));
            cluster.Nodes[0].Image = null;
        }

        cluster.Run(TimeSpan.FromSeconds(5));

        (cluster.Condition("Ready").Status, cluster.Condition("Degraded").Reason).ShouldBe(("True", "ImageRemoved"));
        cluster.Condition("Degraded").Message.ShouldContain("removed from amd64-0");
        ShouldConverge(cluster);
    }

    [Fact]
    public void A_copy_whose_agent_does_not_respond_is_reported()
    {
        var cluster = Settled(new ModelCluster(Nodes(2), copies: 2));

        cluster.Silent.Add("amd64-1");
        cluster.Run(TimeSpan.FromSeconds(5));

        cluster.Condition("Degraded").Reason.ShouldBe("CopiesUnreachable");
        cluster.Silent.Clear();
        ShouldConverge(cluster);
    }

    [Fact]
    public void A_registry_that_fails_is_asked_by_one_node_at_a_time()
    {
        var cluster = new ModelCluster(Nodes(100)) { IsRegistryDown = true };

        cluster.Run(TimeSpan.FromMinutes(20));

        cluster.AllPods.ShouldBeLessThan(25);
        cluster.IsRegistryDown = false;
        ShouldConverge(cluster);
    }

    [Fact]
    public void After_any_failures_the_status_is_true_and_healthy_nodes_converge()
    {
        var rounds = int.Parse(
            Environment.GetEnvironmentVariable("PEILI_IMAGESET_ROUNDS") ?? (TestScope.IsAll ? "8" : "4"), CultureInfo.InvariantCulture);
        var first = int.Parse(Environment.GetEnvironmentVariable("PEILI_FUZZ_SEED") ?? "0", CultureInfo.InvariantCulture);
        foreach (var seed in Enumerable.Range(first, rounds))
        {
            Should.NotThrow(() => RunDrawn(seed), $"PEILI_FUZZ_SEED={seed}");
        }
    }

    private static void RunDrawn(int seed)
    {
        var random = new Random(seed);
        var copies = random.Next(3) == 0 ? 2 : 0;
        var cluster = new ModelCluster([.. Nodes(random.Next(3, 7)), .. Nodes(random.Next(3), "arm64")], copies, seed);
        var templates = new Dictionary<string, string>();
        for (var round = 0; round < 25; round++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            var workload = $"workload{random.Next(2)}";
            var next = $"{(random.Next(3) == 0 ? ModelCluster.Private : "registry.test/")}shop:{round}";
            Action[] changes =
            [
                () => node.Fault = (NodeFault)random.Next(4),
                () => node.Staging = (ModelStaging)random.Next(4),
                node.Images.Clear,
                () => cluster.Deploy(workload, templates[workload] = next, isRolling: random.Next(2) == 0),
                () => templates.Values.ToList().ForEach(image => cluster.StartPod(node, image)),
                () =>
                {
                    cluster.Undeploy(workload);
                    templates.Remove(workload);
                },
                () => cluster.IsRegistryDown = !cluster.IsRegistryDown,
                () => cluster.MoveTag(random.GetItems(["amd64", "amd64", "arm64"], 2)),
                () => cluster.Nodes.Add(new ModelNode($"joined{round}")),
                cluster.RestartOperator,
            ];
            changes[random.Next(changes.Length)]();
            cluster.Run(TimeSpan.FromSeconds(random.Next(5, 240)), () =>
            {
                templates.Values.Except(cluster.Status.Images.Select(image => image.Name)).ShouldBeEmpty();
                foreach (var image in cluster.Status.Images)
                {
                    var runnable = cluster.Nodes.Where(each => each.Runs(image.Name));
                    var takesAnyDigest = image.Digest.Length == 0 || image.Workload.Length > 0;
                    image.Nodes.ShouldBe(runnable.Count(each => takesAnyDigest || each.Images[image.Name]!.Digest == image.Digest));
                    image.DeletedAt.ShouldBeNull();
                }
            });
        }

        // Some nodes stay broken. The backoff for a lost image is up to an hour.
        cluster.IsRegistryDown = false;
        cluster.MoveTag("amd64", "arm64");
        cluster.Nodes[..2].ForEach(node => node.Fault = NodeFault.None);
        foreach (var (workload, image) in templates)
        {
            cluster.Deploy(workload, image);
            cluster.StartPod(cluster.Nodes[0], image);
        }

        cluster.Run(3 * s_settle);

        ShouldHaveConverged(cluster, copies, [.. templates.Values]);
    }

    private static void ShouldHaveConverged(ModelCluster cluster, int copies, string[] deployed)
    {
        var healthy = cluster.Nodes.FindAll(node => node.Fault == NodeFault.None);
        healthy.Count(node => node.Image == cluster.Published)
            .ShouldBeGreaterThanOrEqualTo(copies == 0 ? healthy.Count : copies, $"{cluster}");
        cluster.Status.Images[0].Digest.ShouldBe(cluster.Published.Digest);
        cluster.Status.Images.Skip(1).Select(image => image.Name).ShouldBe(deployed, ignoreOrder: true);
        foreach (var image in cluster.Status.Images.Skip(1))
        {
            var isComplete = copies == 0 ? healthy.TrueForAll(node => node.Runs(image.Name)) : image.Nodes >= copies;
            var isPrivate = image.Name.StartsWith(ModelCluster.Private, StringComparison.Ordinal);
            (isComplete || (isPrivate && image.Reason == "PullDenied")).ShouldBeTrue($"{image}\n{cluster}");
        }

        healthy.SelectMany(node => node.Staged.Keys)
            .ShouldAllBe(staged => copies == 0 && staged.StartsWith(ModelCluster.Private, StringComparison.Ordinal), $"{cluster}");
    }

    internal static IEnumerable<ModelNode> Nodes(int count, string architecture = "amd64") =>
        Enumerable.Range(0, count).Select(index => new ModelNode($"{architecture}-{index}", architecture));

    private static ModelCluster Settled(ModelCluster cluster)
    {
        ShouldConverge(cluster);
        return cluster;
    }

    private static void ShouldConverge(ModelCluster cluster)
    {
        cluster.Run(s_settle);
        cluster.Nodes.ShouldAllBe(node => node.Image == cluster.Published);
        (cluster.Condition("Ready").Reason, cluster.Condition("Degraded").Status).ShouldBe(("Complete", "False"));
    }
}
