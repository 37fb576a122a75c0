using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Peili.Hosting;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Hosting;

public sealed class FailureTableTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FailureTable _table;

    public FailureTableTests() => _table = new FailureTable(_time, NullLogger<FailureTable>.Instance);

    [Fact]
    public void A_lasting_fault_keeps_its_text_and_one_that_does_not_recur_expires()
    {
        _table.RecordOnce("job", "", new IOException("cannot write .tmp-1"));
        _time.Advance(FailureTable.DefaultLifetime / 2);
        _table.RecordOnce("job", "", new IOException("cannot write .tmp-2"));
        _time.Advance(FailureTable.DefaultLifetime / 2);

        _table.Read().ShouldHaveSingleItem().Message.ShouldBe("job: cannot write .tmp-1");

        _time.Advance(FailureTable.DefaultLifetime / 2);
        _table.Read().ShouldBeEmpty();
    }

    [Fact]
    public void A_new_cause_replaces_the_first_although_their_remedy_is_the_same()
    {
        _table.Record(new Failure("job", "", "the file is damaged", "Check the disk."));
        _table.Record(new Failure("job", "", "the file is gone", "Check the disk."));

        _table.Read().ShouldHaveSingleItem().Cause.ShouldBe("the file is gone");
    }

    [Fact]
    public async Task A_full_disk_gets_its_remedy_and_a_success_clears_only_that_item()
    {
        var token = TestContext.Current.CancellationToken;
        await _table.TryAsync("job", "a", () => File.AppendAllTextAsync("/dev/full", "text", token), token);
        await _table.TryAsync("job", "b", () => throw new InvalidOperationException(), token);

        await _table.TryAsync("job", "b", () => Task.CompletedTask, token);

        _table.Read().ShouldHaveSingleItem().Remedy.ShouldBe("Free space on that disk.");
    }

    [Fact]
    public async Task The_exceptions_of_a_timer_and_of_a_detached_task_become_entries()
    {
        ProcessGuard.Failures = _table;
        try
        {
            ThrowInTimer();
            Task.FromException(new ArithmeticException("unforeseen")).Detach("task");

            await Eventually.IsTrueAsync(() => _table.Read().Count(failure => failure.Cause == "unforeseen") == 2, "both are reported");
        }
        finally
        {
            ProcessGuard.Failures = null;
        }

        static void ThrowInTimer() => TimeProvider.System.CreateTimer(
            _ => throw new ArithmeticException("unforeseen"), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    [Fact]
    public void One_job_cannot_fill_the_table_and_no_entry_has_a_password()
    {
        foreach (var item in Enumerable.Range(0, 100))
        {
            _table.RecordOnce("job", $"{item}", new IOException("https://user:hidden@registry.test failed"));
        }

        _table.Read().Count.ShouldBe(FailureTable.MaxItemsPerJob);
        _table.Read()[0].Message.ShouldNotContain("hidden");
    }
}
