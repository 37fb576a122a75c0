using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class WorkloadPlanTests
{
    private const string First = "registry.test/shop:1";
    private const string Second = "registry.test/shop:2";

    private static readonly TimeSpan s_settle = TimeSpan.FromMinutes(8);

    [Fact]
    public void An_image_is_staged_as_soon_as_the_first_pod_has_pulled_it_and_not_before()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(8), images: []);
        cluster.Deploy("cart", First);
        cluster.Run(s_settle);
        (cluster.AllPods, cluster.Status.Images[0].Reason, cluster.Condition("Degraded").Status).ShouldBe((0, "AwaitingPod", "False"));

        cluster.StartPod(cluster.Nodes[5], First);
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Nodes.Count(node => node.Staged.Count > 0).ShouldBe(4, "as many as parallelism allows");
        cluster.Run(s_settle);

        cluster.Status.Images[0].ShouldSatisfyAllConditions(
            image => (image.Workload, image.Nodes, image.Reason).ShouldBe(("Deployment shop/cart", 8, "")));
        cluster.SlowPulls.ShouldBe(0);
    }

    [Fact]
    public void The_previous_image_keeps_its_copies_until_the_rollout_has_ended()
    {
        var cluster = Running(First, copies: 2);

        cluster.Deploy("cart", Second, isRolling: true);
        cluster.Nodes.RemoveAt(0);
        cluster.IsRegistryDown = true;
        cluster.Run(s_settle);
        cluster.Nodes.Count(node => node.Runs(First)).ShouldBe(2);

        cluster.Deploy("cart", Second);
        cluster.StartPod(cluster.Nodes[0], Second);
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Status.Images.Select(image => image.Name).ShouldBe([Second]);
    }

    [Fact]
    public void Each_platform_that_uses_an_image_gets_the_copies()
    {
        var cluster = new ModelCluster([.. SetPlannerTests.Nodes(3), .. SetPlannerTests.Nodes(9, "arm64")], copies: 2, images: []);
        cluster.Deploy("cart", First);
        cluster.Deploy("shop", Second);
        cluster.StartPod(cluster.Nodes[0], First);
        cluster.StartPod(cluster.Nodes[0], Second);
        cluster.StartPod(cluster.Nodes[3], Second);

        cluster.Run(s_settle);

        Platforms(First).ShouldBe(["linux/amd64", "linux/amd64"]);
        Platforms(Second).ShouldBe(["linux/amd64", "linux/amd64", "linux/arm64", "linux/arm64"]);
        (cluster.Condition("Ready").Reason, cluster.SlowPulls).ShouldBe(("Complete", 0));

        IEnumerable<string> Platforms(string image) => cluster.Nodes.Where(node => node.Runs(image)).Select(node => node.Node.Platform);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_moved_tag_changes_the_image_of_a_workload_on_no_node(int copies)
    {
        var cluster = Running(First, copies);
        var before = cluster.Nodes.ConvertAll(node => node.Images.GetValueOrDefault(First));
        var pods = cluster.AllPods;

        cluster.MoveTagOf(First);
        cluster.Run(TimeSpan.FromHours(1));

        cluster.Nodes.Select(node => node.Images.GetValueOrDefault(First)).ShouldBe(before);
        cluster.AllPods.ShouldBe(pods);
    }

    [Theory]
    [InlineData(ModelCluster.Private + "shop:1", "The credentials of the set cannot pull")]
    [InlineData(ModelCluster.Hidden + "shop:1", "Nodes have")]
    public void An_image_that_the_credentials_cannot_pull_is_staged_and_named_but_not_kept_as_deleted(string image, string opening)
    {
        var cluster = Running(image, copies: 0);
        cluster.RestartOperator();
        cluster.Run(TimeSpan.FromHours(1));

        cluster.Nodes[1..].ShouldAllBe(node => node.HasStaged(image) && !node.Runs(image));
        var status = cluster.Status.Images[0];
        (status.Reason, status.Nodes, status.DeletedAt).ShouldBe(("PullDenied", 1, null));
        (cluster.Condition("Ready").Status, cluster.Condition("Degraded").Reason).ShouldBe(("True", "PullDenied"));
        cluster.Condition("Degraded").Message.ShouldStartWith($"{opening} {image}");
        cluster.AllPods.ShouldBeLessThan(20);
    }

    [Fact]
    public void With_copies_such_an_image_is_not_staged_on_node_after_node()
    {
        const string Image = ModelCluster.Private + "shop:1";
        var cluster = Running(Image, copies: 2);

        cluster.Run(TimeSpan.FromHours(2), () => cluster.Nodes.ShouldAllBe(node => node.Staged.Count == 0));

        cluster.Status.Images[0].Reason.ShouldBe("PullDenied");
    }

    [Theory]
    [InlineData(1, "True")]
    [InlineData(2, "False")]
    public void A_set_is_not_ready_while_a_denial_keeps_an_image_below_its_copies(int copies, string ready)
    {
        const string Image = ModelCluster.Private + "shop:1";
        var cluster = Running(First, copies);
        cluster.Condition("Ready").Status.ShouldBe("True");

        cluster.Deploy("payroll", Image);
        cluster.StartPod(cluster.Nodes[0], Image);
        cluster.Run(s_settle);
        cluster.RestartOperator();
        cluster.Run(TimeSpan.FromHours(2), () => cluster.Condition("Ready").Status.ShouldBe(ready));
        cluster.Status.Nodes.Ready.ShouldBe(1);

        cluster.Undeploy("payroll");
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Condition("Ready").Status.ShouldBe("True");
    }

    [Fact]
    public void Too_many_images_are_reported_and_do_not_displace_known_ones()
    {
        var cluster = Running(First, copies: 2);

        for (var workload = 0; workload < ImageSetSpec.MaxImages; workload++)
        {
            cluster.Deploy($"a{workload}", $"a{workload}:1");
        }

        cluster.Run(TimeSpan.FromSeconds(5));

        (cluster.Status.ImageCount, cluster.Status.Images[0].Name).ShouldBe((ImageSetSpec.MaxImages, First));
        cluster.Condition("Degraded").Reason.ShouldBe("TooManyImages");
        cluster.Condition("Degraded").Message.ShouldContain("1000 of 1001 images");
    }

    [Theory]
    [InlineData(10, WatchList.MaxImages)]
    [InlineData(500, 1032)]
    public void The_list_for_the_agents_fits_a_request_and_prefers_older_sets(int length, int watched)
    {
        var sets = Enumerable.Range(0, 3).Select(set => new ImageSet
        {
            Metadata = new ObjectMeta { Name = $"set{set}", CreationTimestamp = DateTimeOffset.UnixEpoch.AddDays(-set) },
            Spec = new ImageSetSpec { Images = [.. Enumerable.Range(0, 1000).Select(image => $"{set}-{image}:".PadRight(length, 'a'))] },
        }).ToList();

        var list = new WatchList(sets);

        (list.Images.Count, list.LeftOut.Count).ShouldBe((watched, 3000 - watched));
        list.LeftOut.Intersect(sets[2].Spec.Images).ShouldBeEmpty();
        list.ToRequest().Length.ShouldBeLessThanOrEqualTo(AgentApi.AgentMethods.MaxWatchRequest);
    }

    [Fact]
    public void An_image_that_only_a_pod_of_another_workload_has_run_is_not_pulled()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(3), images: []);
        cluster.Deploy("borrower", First);
        cluster.StartPod(cluster.Nodes[0], "not-selected", First);

        cluster.Run(s_settle);

        (cluster.AllPods, cluster.Status.Images[0].Reason).ShouldBe((0, "AwaitingPod"));
        cluster.Nodes.ShouldAllBe(node => node.Staged.Count == 0);
    }

    [Fact]
    public void Images_that_admission_renames_or_adds_are_copied_and_stay_while_the_workload_has_no_pod()
    {
        const string Cached = "cache.test/proxy/shop:1";
        var cluster = new ModelCluster(SetPlannerTests.Nodes(3), copies: 2, images: []);
        cluster.Deploy("cart", First);
        cluster.Run(s_settle);

        cluster.StartPod(cluster.Nodes[0], "cart", Cached, "sidecar:1");
        cluster.Run(s_settle);
        cluster.StopPod("cart");
        cluster.RestartOperator();
        cluster.Run(s_settle);
        cluster.Status.Images.Select(image => (image.Name, image.Nodes)).ShouldBe([(Cached, 2), ("sidecar:1", 2)]);

        cluster.StartPod(cluster.Nodes[0], "cart", Cached, "sidecar:2");
        cluster.Run(s_settle);
        cluster.Status.Images.Select(image => (image.Name, image.Nodes)).ShouldBe([(Cached, 2), ("sidecar:2", 2)]);
    }

    [Fact]
    public void An_image_that_has_run_is_pulled_although_no_node_has_it_any_more()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(3), copies: 2, images: []);
        cluster.Deploy("cart", First);
        cluster.StartPod(cluster.Nodes[0], First);
        cluster.Nodes[0].Images.Clear();

        cluster.Run(s_settle);

        cluster.Status.Images[0].Nodes.ShouldBe(2);
    }

    [Fact]
    public void The_loss_of_the_last_copy_is_reported_while_its_repair_hangs()
    {
        var cluster = Running(First, copies: 2);

        cluster.PullsHang = true;
        cluster.Nodes.ForEach(node => node.Images.Clear());
        cluster.Run(TimeSpan.FromMinutes(1));
        cluster.Condition("Degraded").Reason.ShouldBe("NoCopyLeft");

        cluster.PullsHang = false;
        cluster.Run(s_settle);
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    [Fact]
    public void A_missing_copy_does_not_wait_for_the_checks_of_complete_images()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(101), copies: 2, images: []);
        for (var number = 0; number < 100; number++)
        {
            cluster.Deploy($"a{number}", $"a{number}:1");
            cluster.StartPod(cluster.Nodes[number], $"a{number}:1");
            cluster.Bring(cluster.Nodes[number + 1], $"a{number}:1");
        }

        cluster.Deploy("cart", First);
        cluster.StartPod(cluster.Nodes[0], First);
        cluster.Run(TimeSpan.FromSeconds(90));

        cluster.Nodes.Count(node => node.Runs(First)).ShouldBe(2);
    }

    [Theory]
    [InlineData(First, 2, "docker.io", "unshared", "CopiesNotMirrored")]
    [InlineData("redis", 2, "docker.io", "library/redis:latest$", "CopiesNotMirrored")]
    [InlineData("redis", 2, "docker.io", "library/redis@", "CopiesNotMirrored")]
    [InlineData("redis", 2, "docker.io", "unshared", "AsExpected")]
    [InlineData(First, 0, "docker.io", "shop", "AsExpected")]
    public void Copies_that_the_mirror_excludes_are_reported(string image, int copies, string registry, string filter, string reason)
    {
        var cluster = Running(image, copies);

        cluster.Mirror = new RegistryMirrorSpec { Registries = [registry], Filters = [filter] };
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Condition("Degraded").Reason.ShouldBe(reason);
        cluster.Condition("Ready").Status.ShouldBe("True");

        cluster.Mirror = new RegistryMirrorSpec();
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    [Theory]
    [InlineData("cache.test/library/redis:7", "CopiesRenamed")]
    [InlineData("docker.io/library/redis:7", "AsExpected")]
    public void Copies_under_another_name_are_reported_until_the_workload_has_that_name_too(string admitted, string reason)
    {
        var cluster = Running("redis:7", copies: 2);

        cluster.AdmitAs(admitted);
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Condition("Degraded").Reason.ShouldBe(reason);

        cluster.StartPod(cluster.Nodes[0], "cart", admitted);
        cluster.Run(s_settle);
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    private static ModelCluster Running(string image, int copies)
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(6), copies, images: []);
        cluster.Deploy("cart", image);
        cluster.StartPod(cluster.Nodes[0], image);
        cluster.Run(s_settle);
        return cluster;
    }
}
