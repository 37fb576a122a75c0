using System.Text.RegularExpressions;
using Peili.Crds.Schema;
using Peili.Shared;

namespace Peili.Crds.Tests;

/// <summary>The parsers accept exactly the texts that the schema's patterns admit. The texts are drawn from a seed.</summary>
public sealed class ValueSyntaxTests
{
    private static readonly string[] s_smallNumbers =
        ["", "0", "00", "7", "250", "1.5", "0.123456789", "0.1234567890", "1.", ".5", "-1", "٢"];

    private static readonly string[] s_largeNumbers = [.. new[] { 12, 13, 15, 16 }.Select(digits => new string('9', digits))];
    private static readonly string[] s_units =
        ["", "ms", "s", "m", "h", "d", "k", "K", "M", "G", "T", "P", "Ki", "Mi", "Gi", "Ti", "Pi", "e3", " "];

    [Fact]
    public void Durations_follow_their_pattern() =>
        ShouldAgree(Patterns.Duration, s_smallNumbers, text => GoDuration.TryParse(text, out _));

    [Fact]
    public void Quantities_follow_their_pattern() =>
        ShouldAgree(Patterns.Quantity, [.. s_smallNumbers, .. s_largeNumbers], text => Quantity.TryParse(text, out _));

    [Fact]
    public void Rates_follow_their_pattern() =>
        ShouldAgree(Patterns.Rate, [.. s_smallNumbers, .. s_largeNumbers], text => Quantity.TryParseRate(text, out _));

    [Theory]
    [InlineData("500m", 0.5)]
    [InlineData("1.5Gi", 1_610_612_736)]
    [InlineData("2T", 2e12)]
    [InlineData("1Pi", 1_125_899_906_842_624)]
    public void A_quantity_has_the_value_that_Kubernetes_gives_it(string text, double value) =>
        ((double)Quantity.Parse(text)).ShouldBe(value);

    [Fact]
    public void The_largest_admitted_quantity_is_capped() => Quantity.Parse("999999999999999Pi").ShouldBe(decimal.MaxValue);

    private static void ShouldAgree(string pattern, string[] numbers, Func<string, bool> isParsed)
    {
        var random = new Random(1);
        var syntax = new Regex(pattern, Patterns.Options, Timeout.InfiniteTimeSpan);
        string[] parts = [.. numbers.SelectMany(number => s_units.Select(unit => number + unit))];
        string[] texts = [.. parts, .. Enumerable.Range(0, 20_000).Select(_ => string.Concat(random.GetItems(parts, random.Next(2, 4))))];

        texts.Where(text => isParsed(text) != syntax.IsMatch(text)).ShouldBeEmpty();
    }
}
