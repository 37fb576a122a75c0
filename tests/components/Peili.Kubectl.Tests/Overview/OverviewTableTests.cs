using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Tests.Overview;

public sealed class OverviewTableTests
{
    [Fact]
    public void A_partial_status_does_not_claim_that_nothing_is_wrong()
    {
        var report = new TextReport(color: false, width: null);

        OverviewTable.WriteProblems(report, [], isPartial: true);

        report.ToString().ShouldContain("incomplete");
    }

    [Fact]
    public void Problems_with_the_same_remedy_print_it_once()
    {
        var report = new TextReport(color: false, width: null);

        OverviewTable.WriteProblems(report, [new(true, "a is down", "wait"), new(true, "b is down", "wait"), new(true, "c", "repair")]);

        report.ToString().ShouldBe("wrong\n  a is down\n  b is down\n  What to do: wait\nwrong\n  c\n  What to do: repair\n");
    }
}
