using System.Globalization;

namespace Peili.Shared;

/// <summary>Durations as Go writes them: <c>2s</c>, <c>1m30s</c>, <c>250ms</c>.</summary>
public static class GoDuration
{
    /// <summary>Reads a duration of hours, minutes, seconds and milliseconds, none of them negative.</summary>
    /// <returns>False if the text is no duration, or is too long for a TimeSpan.</returns>
    public static bool TryParse(string? text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        if (text is null or "" or "0")
        {
            return text == "0";
        }

        var milliseconds = 0.0;
        for (var rest = text.AsSpan(); !rest.IsEmpty;)
        {
            var number = rest[..DecimalNumber.Measure(rest)];
            var unit = ReadUnit(rest[number.Length..]);
            if (number.IsEmpty || unit.Length == 0)
            {
                return false;
            }

            milliseconds += double.Parse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture) * unit.Milliseconds;
            rest = rest[(number.Length + unit.Length)..];
        }

        if (milliseconds >= TimeSpan.MaxValue.TotalMilliseconds)
        {
            return false;
        }

        duration = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }

    /// <summary>Reads a duration.</summary>
    /// <exception cref="FormatException">The text is no duration.</exception>
    public static TimeSpan Parse(string text) =>
        TryParse(text, out var duration) ? duration : throw new FormatException($"\"{text}\" must be a duration, such as 1.5s or 1m30s");

    private static (int Length, int Milliseconds) ReadUnit(ReadOnlySpan<char> text) => text switch
    {
        ['m', 's', ..] => (2, 1),
        ['s', ..] => (1, 1_000),
        ['m', ..] => (1, 60_000),
        ['h', ..] => (1, 3_600_000),
        _ => (0, 0),
    };
}
