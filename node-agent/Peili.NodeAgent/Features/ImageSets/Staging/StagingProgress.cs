namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>
/// Tells the operator that staging advances, so that it keeps waiting for a large image. Each change of a status is gossiped to all
/// nodes, so the count rises rarely. One attempt at a time records progress, and any thread may read it.
/// </summary>
internal sealed class StagingProgress(TimeProvider time)
{
    /// <summary>A third of the time for which the operator waits without progress.</summary>
    private static readonly TimeSpan s_step = TimeSpan.FromMinutes(5);

    private long _countedAt = time.GetTimestamp();
    private uint _count;

    public uint Count => Volatile.Read(ref _count);

    /// <summary>Records that bytes have arrived, or that a layer is being unpacked.</summary>
    public void Record()
    {
        if (time.GetElapsedTime(Volatile.Read(ref _countedAt)) >= s_step)
        {
            Volatile.Write(ref _countedAt, time.GetTimestamp());
            Interlocked.Increment(ref _count);
        }
    }
}
