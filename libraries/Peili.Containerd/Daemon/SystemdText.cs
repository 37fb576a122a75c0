using System.Buffers;
using System.Text;

namespace Peili.Containerd.Daemon;

/// <summary>The syntax of systemd's unit files and environment files.</summary>
internal static class SystemdText
{
    private static readonly SearchValues<char> s_nameCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");

    /// <summary>The settings of one section, in their order.</summary>
    public static IEnumerable<(string Key, string Value)> Settings(string text, string section)
    {
        var isInside = false;
        foreach (var line in Lines(text))
        {
            if (line[0] == '[')
            {
                isInside = line == $"[{section}]";
            }
            else if (isInside && line.IndexOf('=', StringComparison.Ordinal) is > 0 and var equals)
            {
                yield return (line[..equals].TrimEnd(), line[(equals + 1)..].TrimStart());
            }
        }
    }

    /// <summary>The variables of an environment file.</summary>
    public static IEnumerable<(string Name, string Value)> Variables(string text) => Lines(text)
        .Select(line => (Text: line, At: line.IndexOf('=', StringComparison.Ordinal))).Where(line => line.At > 0)
        .Select(line => (line.Text[..line.At].Trim(), Unquoted(line.Text[(line.At + 1)..].Trim())));

    /// <summary>Splits at blanks; quotes keep them, and a backslash keeps what follows it.</summary>
    public static string[] Words(string text)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        var quote = '\0';
        for (var at = 0; at < text.Length; at++)
        {
            var character = text[at];
            if (character == '\\' && at + 1 < text.Length)
            {
                (word ??= new StringBuilder()).Append(text[++at]);
            }
            else if (quote != '\0' && character == quote)
            {
                quote = '\0';
            }
            else if (quote == '\0' && character is '"' or '\'')
            {
                quote = character;
                word ??= new StringBuilder();
            }
            else if (quote == '\0' && char.IsWhiteSpace(character))
            {
                if (word is not null)
                {
                    words.Add(Unescaped(word.ToString()));
                    word = null;
                }
            }
            else
            {
                (word ??= new StringBuilder()).Append(character);
            }
        }

        if (word is not null)
        {
            words.Add(Unescaped(word.ToString()));
        }

        return [.. words];
    }

    /// <summary>Puts variables into a word of a command line: <c>${NAME}</c> as it is; <c>$NAME</c>, when it is all there is, as a word for each of its own.</summary>
    public static IEnumerable<string> Expanded(string word, IReadOnlyDictionary<string, string> variables) =>
        word is ['$', not ('{' or '$'), ..] && word.AsSpan(1).IndexOfAnyExcept(s_nameCharacters) < 0
            ? Words(variables.GetValueOrDefault(word[1..]) ?? string.Empty)
            : [Filled(word, variables)];

    /// <summary>A percent sign stands twice in unit files, for one alone begins a specifier.</summary>
    public static string Unescaped(string text) => text.Replace("%%", "%", StringComparison.Ordinal);

    private static string Unquoted(string value) => value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;

    /// <summary>The lines that say something, with those joined that a backslash continues.</summary>
    private static IEnumerable<string> Lines(string text)
    {
        var begun = string.Empty;
        foreach (var line in text.Split('\n').Select(line => line.Trim()))
        {
            if (line.StartsWith('#') || line.StartsWith(';'))
            {
                continue;
            }

            if (line.EndsWith('\\'))
            {
                begun += $"{line[..^1]} ";
                continue;
            }

            if ((begun + line).Trim() is { Length: > 0 } whole)
            {
                yield return whole;
            }

            begun = string.Empty;
        }
    }

    private static string Filled(string word, IReadOnlyDictionary<string, string> variables)
    {
        var filled = new StringBuilder();
        for (var at = 0; at < word.Length; at++)
        {
            var end = word.AsSpan(at).StartsWith("${") ? word.IndexOf('}', at) : -1;
            filled.Append(end > 0 ? variables.GetValueOrDefault(word[(at + 2)..end]) : word[at].ToString());
            at = end > 0 ? end : word.AsSpan(at).StartsWith("$$") ? at + 1 : at;
        }

        return filled.ToString();
    }
}
