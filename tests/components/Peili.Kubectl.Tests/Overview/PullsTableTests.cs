using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Status.Pulls;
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
}
