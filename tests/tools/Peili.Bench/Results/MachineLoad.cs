using System.Globalization;
using System.Runtime.InteropServices;

namespace Peili.Bench.Results;

/// <summary>Tells whether other work shared the CPUs with a benchmark. Its figures then prove nothing, whether they are good or bad.</summary>
internal static class MachineLoad
{
    private const double MaxBusyShare = 0.15;
    private const double MaxStolenShare = 0.05;

    private static Ticks s_start;
    private static double s_busyShare;

    /// <summary>Watches the machine for two seconds, before the benchmark starts any program.</summary>
    public static async Task BeginAsync()
    {
        var before = Ticks.Read();
        await Task.Delay(TimeSpan.FromSeconds(2));
        s_start = Ticks.Read();
        s_busyShare = 1 - ((s_start.Idle - before.Idle) / (s_start.Total - before.Total));
    }

    /// <summary>Returns why the machine was too busy since <see cref="BeginAsync"/>; null if it was not.</summary>
    public static string? FindDisturbance()
    {
        if (s_busyShare > MaxBusyShare)
        {
            return $"other programs used {100 * s_busyShare:0} % of the CPUs";
        }

        var end = Ticks.Read();
        var stolenShare = (end.Stolen - s_start.Stolen) / (end.Total - s_start.Total);
        return stolenShare > MaxStolenShare ? $"the host of this virtual machine took {100 * stolenShare:0} % of the CPUs" : null;
    }

    /// <summary>The first line of /proc/stat: user, nice, system, idle, iowait, irq, softirq and steal.</summary>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Ticks(double Total, double Idle, double Stolen)
    {
        public static Ticks Read()
        {
            var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9];
            var ticks = Array.ConvertAll(fields, field => double.Parse(field, CultureInfo.InvariantCulture));
            return new Ticks(ticks.Sum(), ticks[3] + ticks[4], ticks[7]);
        }
    }
}
