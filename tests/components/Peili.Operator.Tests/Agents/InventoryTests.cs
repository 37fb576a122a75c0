using Peili.AgentApi;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Tests.Agents;

public sealed class InventoryTests
{
    private readonly AgentReports _reports = new();

    [Theory]
    [InlineData(7, true)]
    [InlineData(0, true)]
    [InlineData(8, false)]
    public void A_reply_without_images_keeps_the_known_ones_unless_its_version_is_new(ulong version, bool isKept)
    {
        var known = Extract(Holding("a"), known: null);

        var next = Extract(new Inventory { Version = version }, known)!;

        next.Images.Length.ShouldBe(isKept ? 1 : 0);
    }

    [Fact]
    public void A_node_with_too_many_images_has_no_inventory() =>
        Extract(new Inventory { Version = 8, TooLarge = true }, Extract(Holding("a"), known: null)).ShouldBeNull();

    [Fact]
    public void Nodes_share_an_image_for_as_long_as_a_report_has_it()
    {
        var held = Extract(Holding("held"), known: null)!;
        var removed = Extract(Holding("removed"), known: null)!;
        _reports.Set("node", new AgentReport { Inventory = held });

        for (var image = 0; image < 10_000; image++)
        {
            Extract(Holding($"other-{image}"), known: null);
        }

        Extract(Holding("held"), known: null)!.Images[0].ShouldBeSameAs(held.Images[0]);
        Extract(Holding("removed"), known: null)!.Images[0].ShouldNotBeSameAs(removed.Images[0]);
    }

    private static Inventory Holding(string name) => new() { Version = 7, Images = { new InventoryImage { Name = name } } };

    private NodeInventory? Extract(Inventory inventory, NodeInventory? known) =>
        NodeInventory.Extract(new StatusReply { Inventory = inventory }, known, _reports.Pool);
}
