namespace Peili.NodeAgent.Hosting;

/// <summary>
/// Returns unused memory to the node whenever the agent comes to rest: after its start, after new peers, after transfers. Otherwise it
/// keeps the most that it ever needed.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="readProcessorTime">Returns the processor time that the agent has used.</param>
/// <param name="collect">Returns the memory.</param>
internal sealed class RestingMemory(TimeProvider time, Func<TimeSpan> readProcessorTime, Action collect)
{
    /// <summary>After this many periods of rest, idle connections have closed, and the pools can let go of their buffers.</summary>
    private const int LongRestPeriods = 30;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Processor time in a period, up to which the agent rests: one percent of a core. An idle agent takes 0.15.</summary>
    private static readonly TimeSpan Rest = Period / 100;

    private int _restedPeriods;
    private TimeSpan _used = readProcessorTime();

    public RestingMemory(TimeProvider time)
        : this(time, () => Environment.CpuUsage.TotalTime, Collect)
    {
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            EndPeriod();
        }
    }

    /// <summary>Collects if that is due.</summary>
    public void EndPeriod()
    {
        var isBusy = readProcessorTime() - _used > Rest;
        _restedPeriods = isBusy ? 0 : _restedPeriods + 1;

        // Finalizers free certificates and trim the pools only after a collection, so the late one is repeated.
        if (_restedPeriods is 1 or LongRestPeriods or LongRestPeriods + 1)
        {
            collect();
        }

        _used = readProcessorTime();
    }

    private static void Collect()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        NativeHeap.Trim();
    }
}
