namespace Peili.Operator.Tests.Features.ImageSets;

public sealed class PinPlanTests
{
    private static readonly TimeSpan s_settle = TimeSpan.FromMinutes(5);

    [Fact]
    public void Exactly_the_wanted_copies_are_pinned_in_different_zones_and_a_new_leader_chooses_the_same()
    {
        var cluster = HeldEverywhere(copies: 3, "a", "a", "a", "a", "b", "b", "c");
        var pinned = Pinning(cluster);
        pinned.Select(node => node.Node.Zone).ShouldBe(["a", "b", "c"]);

        cluster.RestartOperator();
        cluster.Nodes.Reverse();

        cluster.Run(s_settle, () => Pinning(cluster).ShouldBe(pinned, ignoreOrder: true));
        cluster.Condition("Degraded").Status.ShouldBe("False");
    }

    [Fact]
    public void A_set_without_copies_pins_nothing() => HeldEverywhere(copies: 0, "a", "b").Pins.ShouldBeEmpty();

    [Fact]
    public void Another_holder_stands_in_for_one_without_room_until_that_has_room()
    {
        var cluster = HeldEverywhere(copies: 1, "a", "a", "a");
        var first = Pinning(cluster).Single();

        first.PinRefusal = "no room";
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Run(s_settle, () => Pinning(cluster).ShouldHaveSingleItem().ShouldNotBe(first));
        cluster.Condition("Degraded").Status.ShouldBe("False");

        first.PinRefusal = null;
        cluster.Run(TimeSpan.FromSeconds(5));
        cluster.Pins.ShouldHaveSingleItem().Node.ShouldBe(first.Node.Name);
    }

    [Fact]
    public void Degraded_names_the_copies_without_a_pin_and_the_set_stays_ready()
    {
        var cluster = HeldEverywhere(copies: 2, "a", "b", "c");
        cluster.Nodes[0].PinObstacle = "the node has DiskPressure";
        cluster.Nodes[1].PinRefusal = "no room";

        cluster.Run(s_settle);

        Pinning(cluster).ShouldBe([cluster.Nodes[2]]);
        var degraded = cluster.Condition("Degraded");
        (cluster.Condition("Ready").Status, degraded.Status, degraded.Reason).ShouldBe(("True", "True", "NotPinned"));
        degraded.Message.ShouldEndWith($"{ModelCluster.Tag} on node0: the node has DiskPressure. {ModelCluster.Tag} on node1: no room.");
        cluster.Status.Images[0].Reason.ShouldBe("NotPinned");

        cluster.RestartOperator();
        cluster.Nodes[0].PinObstacle = null;
        cluster.Run(TimeSpan.FromSeconds(5));
        (cluster.Condition("Degraded").Status, cluster.Status.Images[0].Reason).ShouldBe(("False", ""));
    }

    [Fact]
    public void The_pins_follow_a_moved_tag_and_are_never_too_few()
    {
        var cluster = HeldEverywhere(copies: 2, "a", "b", "c");

        cluster.MoveTag("amd64");
        cluster.Run(s_settle, () => cluster.Pins.Count.ShouldBe(2));

        cluster.Pins.ShouldAllBe(pin => pin.Digest == cluster.Published.Digest);
    }

    [Fact]
    public void The_image_of_a_workload_is_pinned_on_each_platform_that_uses_it()
    {
        const string Image = "registry.test/shop:1";
        var cluster = new ModelCluster([.. SetPlannerTests.Nodes(3), .. SetPlannerTests.Nodes(3, "arm64")], copies: 2, images: []);
        cluster.Deploy("cart", Image);
        cluster.Nodes.ForEach(node => cluster.StartPod(node, Image));

        cluster.Run(s_settle);

        Pinning(cluster).Select(node => node.Node.Architecture).ShouldBe(["amd64", "amd64", "arm64", "arm64"]);
    }

    private static List<ModelNode> Pinning(ModelCluster cluster) =>
        cluster.Nodes.FindAll(node => node.PinRefusal is null && cluster.Pins.Any(pin => pin.Node == node.Node.Name));

    private static ModelCluster HeldEverywhere(int copies, params string[] zones)
    {
        var cluster = new ModelCluster(zones.Select((zone, number) => new ModelNode($"node{number}", zone: zone)), copies);
        cluster.Nodes.ForEach(node => node.Image = cluster.Published);
        cluster.Run(s_settle);
        return cluster;
    }
}
