using Peili.Bench.Results;

namespace Peili.Bench.Healthy;

/// <summary>The guards of healthy pulls. Each bounds the time with an agent, divided by the time without one.</summary>
internal static class HealthyTargets
{
    private const double Margin = 1.15;

    /// <summary>
    /// A pull from a peer needs mostly the processor, and its control mostly waits, so the ratio grows on a slower processor.
    /// These are the figures of an idle machine with two cores of an Intel Xeon at 2.0 GHz.
    /// </summary>
    private static readonly Dictionary<string, (string What, double Expected)> s_rows = new(StringComparer.Ordinal)
    {
        ["healthy.peer.serial.ratio"] = ("12 images that a peer has, in turn", 0.38),
        ["healthy.peer.parallel.ratio"] = ("12 images that a peer has, at once", 0.69),
        ["healthy.always.serial.ratio"] = ("12 images that the node has, in turn", 0.49),
        ["healthy.always.parallel.ratio"] = ("12 images that the node has, at once", 1.52),
        ["healthy.cold.serial.ratio"] = ("12 images that no node has, in turn", 0.84),
        ["healthy.cold.parallel.ratio"] = ("12 images that no node has, at once", 1.06),
        ["healthy.twenty.ratio"] = ("20 at once, half private, from a peer and again", 0.57),
    };

    /// <summary>Returns the median of the rounds' ratios, with its target.</summary>
    public static Figure Judge(string key, IEnumerable<double> ratios)
    {
        var (what, expected) = s_rows[key];
        return new Figure(key, $"{what} / without an agent", ratios.Median(), "x", Target.AtMost(expected * Margin));
    }
}
