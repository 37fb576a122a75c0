namespace Peili.Containerd.Tests;

public sealed class WatchThreadTests
{
    [Fact]
    public void The_first_good_turn_after_a_failure_reports_its_end()
    {
        var failure = new IOException("broken");
        var reports = new List<Exception?>();
        var turns = 0;

        WatchThread.Repeat(() => ++turns == 2 ? throw failure : turns < 5, reports.Add);

        reports.ShouldBe([failure, null]);
    }
}
