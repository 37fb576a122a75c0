using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>Measures the time that probes add to a healthy pull, for docs/performance.md. Only <c>make test-all</c> runs it.</summary>
public sealed class ProbeCostTests(OutageCluster nodes) : OutageTest(nodes)
{
    private const int Rounds = 15;

    public static TheoryData<int> Delays => [0, 30];

    /// <summary>The image has an index and one tiny layer, so that a holder saves nothing but requests.</summary>
    [Theory]
    [MemberData(nameof(Delays))]
    public async Task Healthy_pull_of_a_private_image_beside_one_without_an_agent(int delayMilliseconds)
    {
        await Nodes.PrepareAsync();
        var (node, control) = (Nodes.WithAgent(ContainerdRelease.V2_1), Nodes.Control(ContainerdRelease.V2_1));
        var registry = Nodes.Internet.Add(Behavior.DockerHub with { DelayMilliseconds = delayMilliseconds });
        List<(string Kind, double Milliseconds)> times = [];
        for (var round = 0; round < Rounds; round++)
        {
            var image = registry.Push($"{FakeRegistry.PrivatePrefix}app", await Nodes.BuildAsync(withIndex: true));
            await OutageCluster.HoldAsync(Nodes.Holders[0], image, node);
            foreach (var kind in new[] { "new image", "image on the node" })
            {
                // A result of the pull before must not count.
                await Task.Delay(TimeSpan.FromSeconds(1.2), Cancelled);
                await MeasureAsync($"{kind}, with an agent", node, image.ByTag);
                await MeasureAsync($"{kind}, without", control, image.ByTag);
            }
        }

        foreach (var kind in times.GroupBy(time => time.Kind, time => time.Milliseconds, StringComparer.Ordinal))
        {
            var median = kind.Order().ElementAt(kind.Count() / 2);
            TestContext.Current.SendDiagnosticMessage($"answers after {delayMilliseconds} ms, {kind.Key}: {median:0} ms");
        }

        async Task MeasureAsync(string kind, ClusterNode puller, string reference)
        {
            var pull = await PullAsync(puller, reference, FakeRegistry.Owner);
            pull.Error.ShouldBeNull();
            times.Add((kind, pull.Elapsed.TotalMilliseconds));
        }
    }
}
