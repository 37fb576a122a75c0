namespace Peili.Kubectl.Common;

/// <summary>Writes commands that a user can paste into a shell.</summary>
internal static class ShellText
{
    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(word =>
        word.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_./:@=".Contains(letter)) ? word : $"'{word.Replace("'", @"'\''")}'"));
}
