using System.Buffers;
using System.Text;

namespace Peili.Containerd.Toml.Parsing;

/// <summary>The characters of a document and where its lines are.</summary>
internal sealed class SourceText(string text, string? file)
{
    public const char ByteOrderMark = '\uFEFF';

    private const int LongestQuotation = 120;

    // Tomlyn reports each of them, a file of NULs as a million errors.
    private static readonly SearchValues<char> s_controls =
        SearchValues.Create([.. Enumerable.Range(0, 0x20).Select(code => (char)code).Except(['\t', '\n']), '\x7f']);

    private int[]? _lines;

    public string Text => text;

    /// <summary>What the document is called.</summary>
    public string? File => file;

    /// <summary>The offset of the first character that is not the byte order mark.</summary>
    public int Start => text.StartsWith(ByteOrderMark) ? 1 : 0;

    /// <summary>Checks that a text is one of Unicode's and not too long.</summary>
    public static SourceText From(string text, string? file)
    {
        if (text.Length > TomlDocument.MaxLength)
        {
            throw TooLong();
        }

        var source = new SourceText(text, file);
        var at = IndexOfLoneSurrogate(text);
        return at < 0 ? source : throw new TomlException("half of a surrogate pair", source.PositionOf(at));
    }

    /// <summary>Decodes and checks a file.</summary>
    public static SourceText From(ReadOnlySpan<byte> utf8, string? file)
    {
        if (utf8.Length > TomlDocument.MaxLength)
        {
            throw TooLong();
        }

        return new SourceText(TomlEncoding.Decode(utf8), file);
    }

    /// <summary>A text from the document, short enough for an error message.</summary>
    public static string Shorten(string text) => text.Length <= LongestQuotation ? text : $"{text.AsSpan(0, LongestQuotation)}…";

    /// <summary>Throws at the first control character that TOML has nowhere.</summary>
    public void CheckCharacters()
    {
        for (var at = 0; text.AsSpan(at).IndexOfAny(s_controls) is >= 0 and var next; at++)
        {
            at += next;
            if (text[at] != '\r' || at + 1 == text.Length || text[at + 1] != '\n')
            {
                throw Failure(DescribeControl(text[at]), at);
            }
        }
    }

    /// <summary>An error at a place in the document.</summary>
    public TomlException Failure(string reason, int offset) => new(reason, PositionOf(offset));

    public TomlPosition PositionOf(int offset)
    {
        _lines ??= FindLines();
        var line = Array.BinarySearch(_lines, offset);
        line = line < 0 ? ~line - 1 : line;
        var column = 1;
        for (var index = Math.Max(_lines[line], Start); index < offset; index++)
        {
            column += char.IsLowSurrogate(text[index]) ? 0 : 1;
        }

        return new TomlPosition(line + 1, column);
    }

    /// <summary>Returns a line, counted from 1, whose columns are those of <see cref="TomlPosition"/>.</summary>
    public ReadOnlySpan<char> Line(int number)
    {
        _lines ??= FindLines();
        var start = Math.Max(_lines[number - 1], Start);
        return text.AsSpan(start..LineEnd(start));
    }

    /// <summary>The offset of the first character of the line that <paramref name="offset"/> is on.</summary>
    public int LineStart(int offset) => Math.Max(offset == 0 ? 0 : text.LastIndexOf('\n', offset - 1) + 1, Start);

    /// <summary>The offset of the newline that ends the line, or of the end of the text.</summary>
    public int LineEnd(int offset)
    {
        var newline = text.IndexOf('\n', offset);
        return newline < 0 ? text.Length : newline > offset && text[newline - 1] == '\r' ? newline - 1 : newline;
    }

    /// <summary>The offset of the line after the one that <paramref name="offset"/> is on.</summary>
    public int NextLine(int offset)
    {
        var newline = text.IndexOf('\n', offset);
        return newline < 0 ? text.Length : newline + 1;
    }

    private static string DescribeControl(char control) => control switch
    {
        '\r' => "carriage return without a line feed; save the file with Unix line ends",
        '\0' => "the character U+0000 is not allowed here; if the file is UTF-16, save it as UTF-8",
        _ => $"the character U+{(int)control:X4} is not allowed here",
    };

    private static TomlException TooLong()
        => new($"the document is longer than {TomlDocument.MaxLength} bytes", new TomlPosition(1, 1));

    private static int IndexOfLoneSurrogate(string text)
    {
        for (var index = 0; index < text.Length; index++)
        {
            if (!char.IsSurrogate(text[index]))
            {
                continue;
            }

            if (!Rune.TryGetRuneAt(text, index, out _))
            {
                return index;
            }

            index++;
        }

        return -1;
    }

    private int[] FindLines()
    {
        var lines = new List<int> { 0 };
        for (var at = text.IndexOf('\n'); at >= 0; at = text.IndexOf('\n', at + 1))
        {
            lines.Add(at + 1);
        }

        return [.. lines];
    }
}
