using Microsoft.Extensions.Time.Testing;

namespace Peili.Containerd.Tests;

public sealed class StoreChangesTests
{
    [Fact]
    public async Task The_first_report_is_due_at_once_and_a_storm_does_not_put_off_the_next_look()
    {
        var time = new FakeTimeProvider();
        var changes = new StoreChanges(time);
        var token = TestContext.Current.CancellationToken;
        changes.ReportImage("first");
        changes.WaitAsync(token).IsCompletedSuccessfully.ShouldBeTrue();
        changes.Take().Images.ShouldBe(["first"]);

        changes.ReportImage("second");
        var next = changes.WaitAsync(token);
        for (var step = 0; step < 10; step++)
        {
            next.IsCompleted.ShouldBeFalse();
            changes.ReportImage($"storm {step}");
            time.Advance(TimeSpan.FromMilliseconds(10));
        }

        await next.WaitAsync(TimeSpan.FromMinutes(1), token);
        changes.Take().Images.Count.ShouldBe(11);
    }
}
