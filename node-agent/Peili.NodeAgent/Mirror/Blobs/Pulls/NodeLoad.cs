using System.Globalization;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Reads the kernel's run queue. A node that is short of CPU would pull slowly from upstream too, and in a rollout its peers are as busy.
/// With the usual timeouts they would all look broken, and every node would go upstream. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="root">The directory that contains proc and sys.</param>
internal sealed class NodeLoad(TimeProvider time, string root) : INodeLoad
{
    /// <summary>The usual timeouts hold up to this many runnable threads for each CPU. One pull that unpacks its layers has fewer.</summary>
    private const double UsualThreadsPerCpu = 4;

    /// <summary>The budget of a pull then still ends before containerd gives up on the response's headers.</summary>
    private const double MaxSlowdown = 8;

    /// <summary>The queue empties for moments in the middle of a rollout, so a peak fades slowly.</summary>
    private static readonly TimeSpan s_halfLife = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly int _cpus = CountCpus(root);
    private long? _sampledAt;
    private double _threadsPerCpu;

    public double Slowdown
    {
        get
        {
            lock (_lock)
            {
                var age = _sampledAt is { } sampledAt ? time.GetElapsedTime(sampledAt) : TimeSpan.MaxValue;
                if (age >= TransferTiming.RetryDelay)
                {
                    var faded = _threadsPerCpu * Math.Pow(0.5, age / s_halfLife);
                    _threadsPerCpu = Math.Max(faded, (double)CountRunnable() / _cpus);
                    _sampledAt = time.GetTimestamp();
                }

                return Math.Clamp(_threadsPerCpu / UsualThreadsPerCpu, 1, MaxSlowdown);
            }
        }
    }

    /// <summary>The run queue is that of the whole node, so the pod's own CPU limit must not count.</summary>
    private static int CountCpus(string root)
    {
        var directory = Path.Combine(root, "sys/devices/system/cpu");
        var entries = Directory.Exists(directory) ? Directory.GetDirectories(directory, "cpu*") : [];
        var cpus = entries.Count(entry => char.IsAsciiDigit(entry[^1]));
        return cpus > 0 ? cpus : Environment.ProcessorCount;
    }

    /// <summary>The fourth field of /proc/loadavg is "runnable/all". A node that hides it counts as idle.</summary>
    private int CountRunnable()
    {
        try
        {
            var fields = File.ReadAllText(Path.Combine(root, "proc/loadavg")).Split(' ', '/');
            return int.TryParse(fields.ElementAtOrDefault(3), CultureInfo.InvariantCulture, out var runnable) ? runnable : 0;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }
}
