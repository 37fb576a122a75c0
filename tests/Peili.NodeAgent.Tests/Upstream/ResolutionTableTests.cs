using Peili.LocalCluster;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Tests.Upstream;

/// <summary>The table of docs/concepts.md is the one in the code.</summary>
public sealed class ResolutionTableTests
{
    [Theory]
    [InlineData("an answer:", nameof(RegistryVerdict.Answers))]
    [InlineData("404 for", nameof(RegistryVerdict.DeletedKeptImage))]
    [InlineData("an outage:", nameof(RegistryVerdict.Outage))]
    public void Each_documented_row_is_what_the_agent_does(string start, string row)
    {
        var verdict = Enum.Parse<RegistryVerdict>(row);
        var cells = File.ReadLines(Checkout.PathOf("docs", "concepts.md"))
            .Single(line => line.StartsWith($"| {start}", StringComparison.Ordinal))
            .Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        TagResolution[] columns = [TagResolution.WhenUpstreamDown, TagResolution.Never, TagResolution.Always];

        cells[1..4].ShouldBe(columns.Select(column => Describe(verdict, column, isRestricted: false)));
        columns.ShouldAllBe(column => Describe(verdict, column, true) == cells[4]);
    }

    private static string Describe(RegistryVerdict verdict, TagResolution resolveTags, bool isRestricted) =>
        (ResolutionPolicy.NodesResolve(verdict, resolveTags, isTag: true, isRestricted),
            ResolutionPolicy.NodesResolve(verdict, resolveTags, isTag: false, isRestricted)) switch
        {
            (true, true) => "nodes",
            (false, true) => "nodes, by digest only",
            (false, false) => "registry",
            _ => "nodes, by tag only",
        };
}
