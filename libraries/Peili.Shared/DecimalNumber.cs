namespace Peili.Shared;

/// <summary>The number before a unit. It is scanned by hand, because a regular expression would cost the agent megabytes.</summary>
internal static class DecimalNumber
{
    /// <summary>Returns the length of the number that a text begins with, such as <c>2</c> or <c>1.5</c>; 0 if there is none.</summary>
    public static int Measure(ReadOnlySpan<char> text)
    {
        var whole = CountDigits(text);
        var fraction = whole > 0 && text[whole..].StartsWith('.') ? CountDigits(text[(whole + 1)..]) : 0;
        return fraction > 0 ? whole + 1 + fraction : whole;
    }

    /// <summary>Returns the number of ASCII digits that a text begins with.</summary>
    public static int CountDigits(ReadOnlySpan<char> text) =>
        text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
}
