using System.Globalization;
using Tomlyn;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Peili.Containerd.Toml.Parsing;

/// <summary>Parses a document with Tomlyn, within the limits of <see cref="TomlDocument"/>.</summary>
internal static class SyntaxReader
{
    /// <summary>Stands in for U+FFFD, which Tomlyn takes for half of a surrogate pair.</summary>
    private const char ReplacementStandIn = '\uFDD0';

    // Scan checks the depth, because it can report the position. TableBuilder checks duplicates, because containerd 1 allows some.
    private static readonly TomlSerializerOptions s_options = new()
    {
        MaxDepth = int.MaxValue,
        DuplicateKeyHandling = TomlDuplicateKeyHandling.LastWins,
    };

    /// <summary>Parses a document; offsets in the tree count from <see cref="SourceText.Start"/>.</summary>
    /// <exception cref="TomlException">The document is not TOML, or exceeds a limit.</exception>
    public static DocumentSyntax Read(SourceText source)
    {
        source.CheckCharacters();

        // Tomlyn fails on a backslash at the very end, hence the newline.
        var text = source.Text.Replace('\uFFFD', ReplacementStandIn) + "\n";
        var lastEvent = 0;
        try
        {
            Scan(source, text, ref lastEvent);
            var document = SyntaxParser.Parse(text, s_options, validate: false);
            return document.HasErrors ? throw new Tomlyn.TomlException(document.Diagnostics) : document;
        }
        catch (Tomlyn.TomlException exception)
        {
            var (offset, reason) = exception.Diagnostics is [var first, ..] ? (first.Span.Offset, first.Message.Replace("`\u2424`", "the end of the line", StringComparison.Ordinal)) : (0, exception.Message);
            offset = Math.Min(source.Start + offset, source.Text.Length);

            // An error behind the last line means that something before it is not closed: report what came last.
            var isBehind = offset == source.Text.Length && offset == source.LineStart(offset);
            throw source.Failure(SourceText.Shorten(NameInvisible(reason)), isBehind ? source.Start + lastEvent : offset);
        }
    }

    /// <summary>Writes spaces that look like a blank, such as a no-break space copied from a web page, as code points.</summary>
    private static string NameInvisible(string reason) =>
        string.Concat(reason.Select(character =>
            character > '~' && (char.IsWhiteSpace(character) || char.GetUnicodeCategory(character) == UnicodeCategory.Format) ? $"U+{(int)character:X4}" : $"{character}"));

    /// <summary>Restores a decoded string.</summary>
    public static string Decode(string value) => value.Replace(ReplacementStandIn, '\uFFFD');

    /// <summary>Stops at the first error or exceeded limit. The syntax tree costs far more memory and records every error.</summary>
    private static void Scan(SourceText source, string text, ref int offset)
    {
        var parser = TomlParser.Create(text, s_options);

        // The document and its root table have events of their own.
        var (values, depth) = (-2, -1);
        while (parser.MoveNext())
        {
            var current = parser.Current;
            offset = current.Span?.Offset ?? offset;
            switch (current.Kind)
            {
                case TomlParseEventKind.StartTable or TomlParseEventKind.StartArray when ++depth > TomlDocument.MaxDepth:
                    throw source.Failure($"nested deeper than {TomlDocument.MaxDepth}", source.Start + offset);
                case TomlParseEventKind.EndTable or TomlParseEventKind.EndArray:
                    depth--;
                    continue;
                case TomlParseEventKind.PropertyName:
                    continue;
            }

            if (++values > TomlDocument.MaxValues)
            {
                throw source.Failure($"more than {TomlDocument.MaxValues} values and tables", source.Start + offset);
            }
        }
    }
}
