using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Hosting;

/// <summary>
/// Returns unused memory to the node whenever the agent comes to rest: after its start, after new peers, after transfers. Otherwise it
/// keeps the most that it ever needed.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="delay">Shows an agent that uses little processor time only because it gets little.</param>
/// <param name="readProcessorTime">Returns the processor time that the agent has used.</param>
/// <param name="collect">Returns the memory.</param>
internal sealed class RestingMemory(TimeProvider time, OwnDelay delay, Func<TimeSpan> readProcessorTime, Action collect)
{
    /// <summary>After this many periods of rest, idle connections have closed, and the pools can let go of their buffers.</summary>
    private const int LongRestPeriods = 30;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Processor time in a period, up to which the agent rests: one percent of a core. An idle agent takes 0.15.</summary>
    private static readonly TimeSpan Rest = Period / 100;

    /// <summary>Higher arrears show a pull that waits for the CPU. A collection would delay it further.</summary>
    private static readonly TimeSpan s_maxArrears = TimeSpan.FromMilliseconds(100);

    private int _restedPeriods;
    private TimeSpan _used = readProcessorTime();

    public RestingMemory(TimeProvider time, OwnDelay delay)
        : this(time, delay, () => Environment.CpuUsage.TotalTime, Collect)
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
        var isBusy = readProcessorTime() - _used > Rest || delay.Arrears > s_maxArrears;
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
