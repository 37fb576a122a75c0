namespace Peili.NodeAgent.Common;

/// <summary>Time for deadlines: it goes on evenly, also when somebody sets the node's clock.</summary>
internal sealed class SteadyTime(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    /// <summary>Since this began.</summary>
    public TimeSpan Now => time.GetElapsedTime(_start);
}
