using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Status.Pulls;
using Peili.LocalCluster;
using Peili.Terminal;

namespace Peili.Kubectl.Tests.Overview;

public sealed class PullsTableTests
{
    [Theory]
    [InlineData(80)]
    [InlineData(100)]
    public void Narrow_terminal_loses_the_zeros_and_keeps_images_and_reasons(int width)
    {
        var now = DateTimeOffset.UnixEpoch;
        var reasons = new Dictionary<string, int> { ["NotInCluster"] = 2 };
        var pull = new PullReport("docker.io/library/redis:7", now, 4.5, IsRunning: false, 10, 0, 20, 0, 0, reasons);
        var report = new TextReport(color: false, width);

        PullsTable.Write(report, new PullList([new NodePulls("node-a", [pull], null)], 0), now);

        var text = report.ToString();
        text.ShouldContain(pull.Image);
        text.ShouldContain("NotInCluster");
        text.ShouldNotContain("RELAYED");
        text.Split('\n').ShouldAllBe(line => line.Length <= width);
    }

    [Fact]
    public void The_legend_explains_the_columns_and_only_the_reasons_in_the_table()
    {
        var now = DateTimeOffset.UnixEpoch;
        var reasons = new Dictionary<string, int> { ["NotInCluster"] = 5, ["OfNewerAgent"] = 1 };
        var pull = new PullReport("docker.io/library/redis:7", now, 4.5, IsRunning: false, 10, 0, 20, 0, 0, reasons);
        var report = new TextReport(color: false, width: null);

        PullsTable.Write(report, new PullList([new NodePulls("node-a", [pull], null)], 0), now);

        var legend = report.ToString().Split("\n\n")[1];
        legend.ShouldMatch(@"RELAYED +bytes(.*\n)+WAITED +time.*\nLOST +time.*\nWHY UPSTREAM +number of blobs");
        legend.ShouldMatch("NotInCluster +no node had the blob");
        legend.ShouldMatch("OfNewerAgent +see docs/reference/reasons.md#pulls");
        legend.ShouldNotContain("PeerFailed");
    }

    /// <summary>That section is generated from the agent's enum.</summary>
    [Fact]
    public void The_legend_has_every_reason_of_the_reference()
    {
        var section = File.ReadAllText(Checkout.PathOf("docs", "reference", "reasons.md")).Split("\n## ")
            .Single(text => text.StartsWith("Pulls\n", StringComparison.Ordinal));
        var rows = section.Split('\n').Where(line => line.StartsWith("| `", StringComparison.Ordinal));

        PullsLegend.Reasons.Keys.ShouldBe(rows.Select(row => row.Split('`')[1]), ignoreOrder: true);
    }
}
