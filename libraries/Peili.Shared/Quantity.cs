using System.Globalization;

namespace Peili.Shared;

/// <summary>Quantities as Kubernetes writes them: <c>256Ki</c>, <c>1G</c>, <c>500m</c>.</summary>
public static class Quantity
{
    private const int MaxWholeDigits = 15;
    private const int MaxFractionDigits = 9;
    private const int MaxRateDigits = 12;

    /// <summary>Reads a quantity of at most 15 digits before the point and 9 behind it, not negative, without exponent.</summary>
    /// <returns>False if the text is no quantity. A quantity that is too large for a decimal is capped.</returns>
    public static bool TryParse(string? text, out decimal value)
    {
        value = 0;
        var digits = text.AsSpan(0, DecimalNumber.Measure(text));
        var whole = DecimalNumber.CountDigits(digits);
        var fraction = Math.Max(digits.Length - whole - 1, 0);
        if (whole is 0 or > MaxWholeDigits || fraction > MaxFractionDigits || FactorOf(text.AsSpan(digits.Length)) is not { } factor)
        {
            return false;
        }

        var number = decimal.Parse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        var isTooLarge = factor > 1 && number >= decimal.MaxValue / factor;
        value = isTooLarge ? decimal.MaxValue : number * factor;
        return true;
    }

    /// <summary>Reads a quantity.</summary>
    /// <exception cref="FormatException">The text is no quantity.</exception>
    public static decimal Parse(string text) =>
        TryParse(text, out var value) ? value : throw new FormatException($"\"{text}\" must be a quantity, such as 500m, 64Mi or 1Gi");

    /// <summary>Reads bytes per second: a whole number of at most 12 digits, optionally with k, M, G, Ki, Mi or Gi.</summary>
    /// <returns>False if the text is no rate, such as <c>100m</c>, a likely typo for <c>100M</c>. A rate beyond a long is capped.</returns>
    public static bool TryParseRate(string? text, out long rate)
    {
        rate = 0;
        var digits = DecimalNumber.CountDigits(text);
        var isRateSuffix = text.AsSpan(digits) is "" or "k" or "M" or "G" or "Ki" or "Mi" or "Gi";
        if (digits > MaxRateDigits || !isRateSuffix || !TryParse(text, out var value))
        {
            return false;
        }

        rate = (long)Math.Min(value, long.MaxValue);
        return true;
    }

    private static decimal? FactorOf(ReadOnlySpan<char> suffix) => suffix switch
    {
        "" => 1m,
        "m" => 0.001m,
        "k" => 1e3m,
        "M" => 1e6m,
        "G" => 1e9m,
        "T" => 1e12m,
        "P" => 1e15m,
        "Ki" => 1L << 10,
        "Mi" => 1L << 20,
        "Gi" => 1L << 30,
        "Ti" => 1L << 40,
        "Pi" => 1L << 50,
        _ => null,
    };
}
