using System.Globalization;
using Peili.LocalCluster;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>
/// Compares a node that has an agent with one that has none, in drawn situations. PEILI_OUTAGE_ROUNDS sets their number, and
/// PEILI_FUZZ_SEED the seed. PEILI_OUTAGE_SITUATION selects single ones by their numbers, separated by commas.
/// </summary>
public sealed class DrawnOutageTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Theory]
    [InlineData(Policy.Default, 0, 65)]
    [InlineData(Policy.ServePrivateImages, 65, 85)]
    [InlineData(Policy.RefusePrivateImages, 85, 100)]
    public async Task Node_with_an_agent_matches_the_control_or_the_table(Policy policy, int fromPercent, int toPercent)
    {
        await Nodes.PrepareAsync(policy);
        var seed = Read("PEILI_FUZZ_SEED")?[0] ?? 1;
        var rounds = Read("PEILI_OUTAGE_ROUNDS")?[0] ?? 30;
        var numbers = Read("PEILI_OUTAGE_SITUATION") ?? Enumerable.Range(0, rounds * toPercent / 100).Skip(rounds * fromPercent / 100);

        await Comparison.RunAllAsync(Nodes, [.. numbers.Select(number => Situations.Draw(seed, number))]);
    }

    /// <summary>All situations of a node share its agent, so a stop is drawn by itself.</summary>
    [Fact]
    public async Task Agent_that_is_stopped_in_a_pull_completes_it_also_in_an_outage()
    {
        await Nodes.PrepareAsync();
        var random = new Random(Read("PEILI_FUZZ_SEED")?[0] ?? 1);
        var rounds = Math.Max(2, (Read("PEILI_OUTAGE_ROUNDS")?[0] ?? 30) / 30);
        for (var round = 0; round < rounds; round++)
        {
            var failure = random.GetItems([Failure.Status503, Failure.Status429], 1)[0];
            var fault = round % 2 == 0 ? new Fault(Step.Registry, failure) : null;
            var delay = TimeSpan.FromMilliseconds(random.Next(100));
            await OnEachReleaseAsIsAsync(node => StopInPullAsync(node, fault, delay));
            await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        }
    }

    private async Task StopInPullAsync(ClusterNode node, Fault? fault, TimeSpan delay)
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = await Nodes.PushHeldAsync(registry, "team/app", node);
        registry.Fault = fault;
        var pull = ShouldPullAsync(node, registry, image);
        while (!pull.IsCompleted && !registry.Requests.Any(request => request.Client.Equals(node.Machine.Address)))
        {
            await Task.Delay(5, Cancelled);
        }

        await Task.Delay(delay, Cancelled);
        try
        {
            (await node.Agent.StopAsync(Cancelled)).ShouldBe(0);
            await pull;
        }
        finally
        {
            registry.Fault = null;
            await node.Agent.StartAsync(node.Agent.Options, Cancelled);
        }
    }

    private static int[]? Read(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value
        ? [.. value.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture))]
        : null;
}
