using Peili.Crds.BuiltIn;

namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class StagingPlanTests
{
    private static readonly TimeSpan s_settle = TimeSpan.FromMinutes(8);

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void One_kubelet_of_each_platform_unpacks_and_the_others_pull_what_was_staged(int copies)
    {
        var cluster = new ModelCluster([.. SetPlannerTests.Nodes(12), .. SetPlannerTests.Nodes(4, "arm64")], copies);

        cluster.Run(s_settle);

        (cluster.Condition("Ready").Reason, cluster.SlowPulls).ShouldBe(("Complete", 2));
        cluster.Nodes.Count(node => node.CanRun).ShouldBe(copies == 0 ? 16 : copies);
        cluster.Nodes.ShouldAllBe(node => node.Staged.Count == 0);
    }

    [Fact]
    public void A_moved_tag_is_staged_too()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(8));
        cluster.Run(s_settle);

        cluster.MoveTag("amd64");
        cluster.Run(s_settle);

        cluster.Nodes.ShouldAllBe(node => node.Image == cluster.Published);
        cluster.SlowPulls.ShouldBe(2);
    }

    [Fact]
    public void A_staged_image_does_not_count_until_the_kubelet_has_pulled_it()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(3));
        cluster.Nodes[2].Fault = NodeFault.Evicts;

        cluster.Run(s_settle);

        cluster.Nodes[2].HasStaged(ModelCluster.Tag).ShouldBeTrue();
        (cluster.Status.Images[0].Nodes, cluster.Condition("Ready").Status).ShouldBe((2, "False"));
    }

    [Theory]
    [InlineData((int)ModelStaging.DiskFull, 2)]
    [InlineData((int)ModelStaging.NeverConfirms, 4)]
    [InlineData((int)ModelStaging.Hangs, 17)]
    public void A_node_that_cannot_stage_pulls_without(int staging, int minutes)
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(4));
        cluster.Nodes.ForEach(node => node.Staging = (ModelStaging)staging);

        cluster.Run(TimeSpan.FromMinutes(minutes));

        (cluster.Condition("Ready").Reason, cluster.Condition("Degraded").Status, cluster.SlowPulls).ShouldBe(("Complete", "False", 4));
        cluster.Events.ShouldContain("StagingSkipped");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Staging_may_take_hours_while_it_makes_progress(bool endsWell)
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(4));
        cluster.Nodes.ForEach(node => node.Staging = ModelStaging.Hangs);
        for (var minutes = 0; minutes < 180; minutes += 5)
        {
            cluster.Run(TimeSpan.FromMinutes(5));
            cluster.Nodes.ForEach(node => node.StagingProgress++);
        }

        cluster.Events.ShouldNotContain("StagingSkipped");
        cluster.Nodes.ForEach(node => node.Staging = endsWell ? ModelStaging.Works : ModelStaging.Hangs);
        cluster.Run(TimeSpan.FromMinutes(17));

        (cluster.Condition("Ready").Reason, cluster.SlowPulls).ShouldBe(("Complete", endsWell ? 1 : 4));
    }

    [Fact]
    public void A_new_node_with_the_startup_taint_pulls_at_once()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(1));
        cluster.Run(s_settle);
        var spec = new NodeSpec { Taints = [new Taint { Key = Node.StartupTaint }] };
        var joined = new ModelNode("new") { Node = new ModelNode("new").Node with { Spec = spec } };

        cluster.Nodes.Add(joined);
        cluster.Run(TimeSpan.FromMinutes(1), () => joined.Staged.ShouldBeEmpty());

        joined.CanRun.ShouldBeTrue();
    }

    [Fact]
    public void A_list_of_a_hundred_images_is_pulled_by_several_pods()
    {
        var cluster = new ModelCluster(SetPlannerTests.Nodes(2), images: [.. Enumerable.Range(0, 100).Select(image => $"app{image}:1")]);

        cluster.Run(TimeSpan.FromMinutes(40));

        (cluster.Status.ImageCount, cluster.Status.Nodes.Ready).ShouldBe((100, 2));
    }
}
