namespace Peili.Kubectl.Common;

/// <summary>Quotes text for a shell.</summary>
internal static class ShellText
{
    /// <summary>Returns a command that a user can paste. Only the words that need it are quoted.</summary>
    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(word => IsPlain(word) ? word : Quote(word)));

    public static string Quote(string value) => $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static bool IsPlain(string word) => word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_./:@=".Contains(letter));
}
