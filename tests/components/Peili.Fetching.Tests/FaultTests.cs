using Peili.LocalCluster.Worst;

namespace Peili.Fetching.Tests;

/// <summary>The faults of <c>make bench ARGS=worst</c>, with its limits.</summary>
public sealed class FaultTests
{
    public static MatrixTheoryData<string, string> Rows => new(FaultScripts.All.Keys, ["1.7", "2.1"]);

    [Fact]
    public void Every_fault_of_the_benchmark_has_a_script() =>
        FaultScripts.All.Keys.Concat(FaultScripts.OutsideTheEngine)
            .ShouldBe(WorstFaults.All.Select(fault => fault.Name), ignoreOrder: true);

    [Fact]
    public Task Damaged_small_layer_is_replaced_unseen_also_if_its_holder_takes_part_in_the_rollout() =>
        new VirtualCluster { NodeCount = 4 }.RunAsync(async cluster =>
        {
            var image = TestImage.Of([1_000_000, 20_000_000]);
            var baseLayer = image.Layers[0];
            cluster.Nodes[0].Store.Add(baseLayer);
            cluster.Nodes[0].Store.Corrupt(baseLayer, stretch: baseLayer.Length);
            await cluster.WaitAsync(seconds: 1);

            var errors = await Task.WhenAll(cluster.Nodes.Select(node => node.TryPullAsync(image)));

            errors.ShouldAllBe(error => error == null);
        });

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task A_fault_costs_at_most_a_fifth_and_its_allowance(string name, string release)
    {
        var fault = WorstFaults.All.Single(known => known.Name == name);
        var script = FaultScripts.All[name];
        var mayFailOnce = fault.IsEverywhere || name.Contains("wrong byte", StringComparison.Ordinal);
        PullResult? control = null;

        await RunAsync(fault, release, hasAgents: false, async scene =>
        {
            if (fault.IsEverywhere)
            {
                await script(scene);
            }

            control = await scene.Pull;
        });
        await RunAsync(fault, release, hasAgents: true, async scene =>
        {
            await script(scene);
            var pull = await scene.Pull;

            TestContext.Current.SendDiagnosticMessage(
                $"{release} {name}: {pull.Seconds:0.000} s, without agents {control!.Seconds:0.000} s");
            pull.Errors.Count.ShouldBeLessThanOrEqualTo(mayFailOnce ? 1 : 0);
            pull.Duration.ShouldBeLessThan((1.2 * control.Duration) + fault.Allowed);
        });
    }

    private static Task RunAsync(WorstFault fault, string release, bool hasAgents, Func<FaultScene, Task> script)
    {
        var image = fault.IsLarge ? TestImage.Of(1, 120_000_000) : TestImage.Of(WorstCluster.Layers, (int)WorstCluster.LayerSize);
        var cluster = new VirtualCluster { Release = VirtualCluster.ParseRelease(release), HasAgents = hasAgents };
        cluster.Registry.Uplink.Rate = fault.UpstreamBits / 8.0;
        return cluster.RunAsync(_ => script(new FaultScene(cluster, image)));
    }
}
