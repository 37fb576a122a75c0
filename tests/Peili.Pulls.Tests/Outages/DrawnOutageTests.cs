using System.Globalization;

namespace Peili.Pulls.Tests.Outages;

/// <summary>
/// Compares a node that has an agent with one that has none, in drawn situations. PEILI_OUTAGE_ROUNDS sets their number, and
/// PEILI_FUZZ_SEED the seed. PEILI_OUTAGE_SITUATION selects single ones by their numbers, separated by commas.
/// </summary>
public sealed class DrawnOutageTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Theory]
    [InlineData(Policy.Default, 0, 45)]
    [InlineData(Policy.VerifyPrivateImages, 45, 85)]
    [InlineData(Policy.RefusePrivateImages, 85, 100)]
    public async Task Node_with_an_agent_matches_the_control_or_the_table(Policy policy, int fromPercent, int toPercent)
    {
        await Nodes.PrepareAsync(policy);
        var seed = Read("PEILI_FUZZ_SEED")?[0] ?? 1;
        var rounds = Read("PEILI_OUTAGE_ROUNDS")?[0] ?? 30;
        var numbers = Read("PEILI_OUTAGE_SITUATION") ?? Enumerable.Range(0, rounds * toPercent / 100).Skip(rounds * fromPercent / 100);

        await Comparison.RunAllAsync(Nodes, [.. numbers.Select(number => Situations.Draw(seed, number))]);
    }

    private static int[]? Read(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value
        ? [.. value.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture))]
        : null;
}
