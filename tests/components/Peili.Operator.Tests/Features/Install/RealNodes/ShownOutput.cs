using System.Text.RegularExpressions;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary>Compares the output that a page shows with real output. Only the words count, because figures differ in each run.</summary>
internal static partial class ShownOutput
{
    /// <summary>The shown lines must appear together and in order. A page may leave out the lines before and after them.</summary>
    public static void ShouldBeIn(string shown, string printed, string page) =>
        Mask(printed).Contains(Mask(shown), StringComparison.Ordinal)
            .ShouldBeTrue($"{page} shows:\n{shown}\nbut the command has printed:\n{printed}");

    private static string Mask(string text) => $"\n{Spaces().Replace(Variable().Replace(text, "#"), " ")}";

    /// <summary>
    /// Addresses, the random parts of pods' names and of tags, sizes, ages, other numbers, and the dash for no value.
    /// A pull counts as running for a moment after its end.
    /// </summary>
    [GeneratedRegex(
        @"https://\S+|(?<=peili-operator)-\w+-\w+|-[0-9a-f]{12}\b|\d[\d.]*( ([KMG]i)?B|[smh]\b)?( \(running\))?|(?<= )-(?= |$)",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline,
        Timeout.Infinite)]
    private static partial Regex Variable();

    [GeneratedRegex(" +", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Spaces();
}
