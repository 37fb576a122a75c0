using System.Runtime.ExceptionServices;

namespace Peili.Hosting;

/// <summary>
/// Takes the exceptions that no caller sees into the <see cref="FailureTable"/>: those of timers and callbacks, which would abort the
/// process, and those of tasks that nobody awaits, which would vanish. The runtime has one such hook for each process, so this is static.
/// </summary>
public static class ProcessGuard
{
    // The pool outlives a failed callback. A thread of our own would not, so each has a handler in its loop.
    static ProcessGuard() => ExceptionHandling.SetUnhandledExceptionHandler(
        exception => Thread.CurrentThread.IsThreadPoolThread && TryReport("timers", exception));

    /// <summary>The table of this process. Without one, nothing is guarded.</summary>
    public static FailureTable? Failures { get; set; }

    /// <summary>Lets a task run on without a waiter, and reports its exception under the name of a job.</summary>
    public static void Detach(this Task task, string job)
    {
        ArgumentNullException.ThrowIfNull(task);
        _ = task.ContinueWith(
            failed => TryReport(job, failed.Exception!.GetBaseException()),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private static bool TryReport(string job, Exception exception)
    {
        Failures?.RecordOnce(job, "", exception);
        return Failures is not null;
    }
}
