namespace Peili.Hosting;

/// <summary>Starts a failed job again after a growing pause. Meanwhile the job is in the <see cref="FailureTable"/>.</summary>
public sealed class JobRunner(FailureTable failures, TimeProvider time)
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_probationMargin = TimeSpan.FromSeconds(10);

    /// <summary>Every periodic job has had a turn within this time.</summary>
    private static readonly TimeSpan s_longestPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Runs a job until it returns, or the token fires.</summary>
    public async Task RunAsync(Job job, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var pause = s_firstPause;
        TimeSpan? probation = null;
        while (true)
        {
            var start = time.GetTimestamp();
            if (await failures.TryAsync(job.Name, "", RunOnceAsync, cancellationToken))
            {
                return;
            }

            // A job has recovered when it has outlived its failed run.
            probation = Min(time.GetElapsedTime(start), s_longestPeriod) + s_probationMargin;
            await Task.Delay(pause, time, cancellationToken);
            pause = Min(2 * pause, s_maxPause);
        }

        async Task RunOnceAsync()
        {
            var running = job.RunAsync(cancellationToken);
            if (probation is { } period && await Task.WhenAny(running, Task.Delay(period, time, cancellationToken)) != running)
            {
                failures.Clear(job.Name);
                pause = s_firstPause;
            }

            await running;
        }
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
