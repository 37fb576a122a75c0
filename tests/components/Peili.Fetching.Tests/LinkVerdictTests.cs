using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.Fetching.Tests;

/// <summary>The first node downloads an image, and others test its link at the same moment.</summary>
public sealed class LinkVerdictTests
{
    private const double Mbit = 1e6 / 8;

    private static readonly TestImage s_image = TestImage.Of(3, 30_000_000);

    public static MatrixTheoryData<int, int> ChildrenAndRegistries => new([1, 3, 5], [20, 45, 1000]);

    [Theory]
    [MemberData(nameof(ChildrenAndRegistries))]
    public Task Equal_link_is_not_blamed_for_its_downloads_or_for_other_tests(int children, int registryMegabits) =>
        CreateCluster().RunAsync(async cluster =>
            (await CountVerdictsAsync(cluster, originMegabits: 60, registryMegabits, children)).ShouldBe(0));

    [Theory]
    [MemberData(nameof(ChildrenAndRegistries))]
    public Task Poor_link_is_found_by_each_child_at_its_first_test(int children, int registryMegabits) =>
        CreateCluster().RunAsync(async cluster =>
            (await CountVerdictsAsync(cluster, originMegabits: 10, registryMegabits, children)).ShouldBe(children));

    [Theory]
    [InlineData(60, 12)]
    [InlineData(12, 60)]
    public Task Own_link_is_tested_again_for_a_much_different_rate(int firstMegabits, int secondMegabits) =>
        CreateCluster().RunAsync(async cluster =>
        {
            const int ownMegabits = 60;
            var source = new Peer(cluster.Nodes[0].Name, cluster.Nodes[0].Address);
            var tests = cluster.Nodes[1].Agent!.Get<LinkTests>();
            cluster.Nodes[1].Sending.Rate = ownMegabits * Mbit;

            foreach (var megabits in new[] { firstMegabits, secondMegabits })
            {
                (await tests.IsOwnLinkFullAsync(source, megabits * Mbit)).ShouldBe(megabits == ownMegabits);
                await cluster.WaitAsync(seconds: 1);
            }
        });

    private static VirtualCluster CreateCluster() => new() { NodeCount = 6 };

    /// <summary>The children send at 60 Mbit/s, and underestimate the origin's download, as they do before its first mebibytes.</summary>
    private static async Task<int> CountVerdictsAsync(VirtualCluster cluster, int originMegabits, int registryMegabits, int children)
    {
        var origin = cluster.Nodes[0];
        origin.Receiving.Rate = originMegabits * Mbit;
        cluster.Registry.Uplink.Rate = registryMegabits * Mbit;
        cluster.Watch(origin.TryPullAsync(s_image));
        await cluster.WaitAsync(seconds: 1);

        var verdicts = await Task.WhenAll(cluster.Nodes.Skip(1).Take(children).Select(async child =>
        {
            child.Sending.Rate = 60 * Mbit;
            var parent = new Peer(origin.Name, origin.Address);
            var pull = child.Agent!.Get<PullTable>().Of(s_image.RequestFor(s_image.Manifest));
            await child.Agent.Get<LinkTests>().RunAsync(pull, parent, FetchPolicy.MinMeasurableRate, hasBacklog: false);
            return child.Agent.Get<SlowParents>().Contains(parent);
        }));
        return verdicts.Count(isPoor => isPoor);
    }
}
