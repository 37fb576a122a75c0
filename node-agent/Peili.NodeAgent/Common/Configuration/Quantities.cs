using System.Globalization;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>Durations and rates as Kubernetes writes them. Read by hand: an automaton for them takes megabytes.</summary>
internal static class Quantities
{
    private const int MostParts = 8;
    private const int MostDigits = 15;
    private const int MostDigitsOfBytes = 12;

    /// <summary>Reads a duration such as 2s, 500ms or 1m30s (Go's time.ParseDuration, for ms, s, m and h).</summary>
    public static TimeSpan? ParseDuration(string text)
    {
        if (text == "0")
        {
            return TimeSpan.Zero;
        }

        var rest = text.AsSpan();
        var milliseconds = 0.0;
        for (var part = 0; part == 0 || rest.Length > 0; part++)
        {
            if (part == MostParts || TakeNumber(ref rest) is not { } number || TakeUnit(ref rest) is not { } unit)
            {
                return null;
            }

            milliseconds += number * unit;
        }

        return milliseconds <= TimeSpan.MaxValue.TotalMilliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null;
    }

    /// <summary>Reads a whole number of bytes, with k, M, G, Ki, Mi or Gi after it (Kubernetes' resource.Quantity).</summary>
    public static long? ParseBytes(string text)
    {
        var digits = CountDigits(text);
        var factor = text.AsSpan(digits) switch
        {
            "" => 1,
            "k" => 1_000,
            "M" => 1_000_000,
            "G" => 1_000_000_000,
            "Ki" => 1L << 10,
            "Mi" => 1L << 20,
            "Gi" => 1L << 30,
            _ => 0,
        };
        return digits is > 0 and <= MostDigitsOfBytes && factor > 0
            ? (long)Math.Min(long.MaxValue, decimal.Parse(text.AsSpan(0, digits), CultureInfo.InvariantCulture) * factor)
            : null;
    }

    /// <summary>Digits, and a point with more of them.</summary>
    private static double? TakeNumber(ref ReadOnlySpan<char> text)
    {
        var end = CountDigits(text);
        if (end is 0 or > MostDigits)
        {
            return null;
        }

        if (end < text.Length && text[end] == '.')
        {
            var fraction = CountDigits(text[(end + 1)..]);
            if (fraction is 0 or > MostDigits)
            {
                return null;
            }

            end += 1 + fraction;
        }

        var number = double.Parse(text[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        text = text[end..];
        return number;
    }

    /// <summary>A unit, in milliseconds.</summary>
    private static int? TakeUnit(ref ReadOnlySpan<char> text)
    {
        var (length, unit) = text switch
        {
            ['m', 's', ..] => (2, 1),
            ['s', ..] => (1, 1_000),
            ['m', ..] => (1, 60_000),
            ['h', ..] => (1, 3_600_000),
            _ => (0, 0),
        };
        text = text[length..];
        return length > 0 ? unit : null;
    }

    private static int CountDigits(ReadOnlySpan<char> text) => text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
}
