using Tomlyn.Syntax;

namespace Peili.Containerd.Toml.Parsing;

/// <summary>Builds the tree of values from Tomlyn's syntax tree.</summary>
internal sealed class TreeBuilder
{
    private readonly SourceText _source;
    private readonly TableBuilder _tables;
    private readonly bool _isGoToml1;

    private TreeBuilder(SourceText source, bool isGoToml1)
    {
        _source = source;
        _isGoToml1 = isGoToml1;
        _tables = new TableBuilder(source, isGoToml1);
    }

    /// <summary>The first syntax that TOML 1.0 lacks, but for <see cref="BrokenTable"/>; null if there is none.</summary>
    public TomlException? NewerSyntax { get; private set; }

    /// <summary>The first inline table over several lines; null if there is none.</summary>
    public TomlException? BrokenTable { get; private set; }

    /// <summary>Parses a document.</summary>
    /// <param name="source">The text.</param>
    /// <param name="isGoToml1">Whether go-toml 1's rules for headers and dotted keys count.</param>
    /// <param name="root">The root table.</param>
    /// <returns>The builder, which reports the syntax that TOML 1.0 lacks.</returns>
    /// <exception cref="TomlException">The document is not TOML, or exceeds a limit.</exception>
    public static TreeBuilder Build(SourceText source, bool isGoToml1, out TomlTable root)
    {
        var builder = new TreeBuilder(source, isGoToml1);
        root = builder.ReadDocument(SyntaxReader.Read(source));
        return builder;
    }

    private TomlTable ReadDocument(DocumentSyntax document)
    {
        var root = new TomlTable(_source, _source.Start, TableDefinition.Header) { Section = new Section(-1, _source.Start) };
        ReadSection(root, document.KeyValues);
        foreach (var syntax in document.Tables)
        {
            var start = StartOf(syntax.OpenBracket!);
            var key = ReadKey(syntax.Name!, isRaw: _isGoToml1);
            if (_isGoToml1)
            {
                _tables.NoteHeader(_source.Text[EndOf(syntax.OpenBracket!)..StartOf(syntax.CloseBracket!)], key[^1], syntax is TableArraySyntax);
            }

            var table = syntax is TableArraySyntax ? _tables.AddElement(root, key, start) : _tables.AddTable(root, key, start);
            table.Section = new Section(start, EndOf(syntax.CloseBracket!));
            ReadSection(table, syntax.Items);
        }

        return root;
    }

    private void ReadSection(TomlTable table, SyntaxList<KeyValueSyntax> expressions)
    {
        foreach (var expression in expressions)
        {
            table.Section!.AddKeyThatEndsAt(ReadExpression(table, expression));
        }
    }

    /// <summary>Adds <c>key = value</c> to a table and returns the offset behind the value.</summary>
    private int ReadExpression(TomlTable table, KeyValueSyntax expression)
    {
        var path = ReadKey(expression.Key!);
        var parent = _tables.OpenDotted(table, path);
        var value = ReadValue(expression.Value!);
        parent.Add(path[^1].Name, new TomlEntry(value, path[^1].Start, path[0].Start));
        return value.End;
    }

    private List<KeyPart> ReadKey(KeySyntax key, bool isRaw = false)
    {
        List<KeyPart> parts = [PartOf(key.Key!, isRaw)];
        foreach (var part in key.DotKeys)
        {
            parts.Add(PartOf(part.Key!, isRaw));
        }

        return parts;
    }

    private KeyPart PartOf(BareKeyOrStringValueSyntax key, bool isRaw)
        => new(key is not StringValueSyntax text ? ((BareKeySyntax)key).Key!.Text! : isRaw ? _source.Text[(StartOf(text) + 1)..(EndOf(text) - 1)] : ReadString(text), StartOf(key));

    private TomlValue ReadValue(ValueSyntax syntax)
    {
        var start = StartOf(syntax);
        TomlValue value = syntax switch
        {
            ArraySyntax array => ReadArray(array, start),
            InlineTableSyntax table => ReadInlineTable(table, start),
            StringValueSyntax text => new TomlScalar(ReadString(text), _source, start),
            IntegerValueSyntax integer => new TomlScalar(ReadInteger(integer, start), _source, start),
            FloatValueSyntax number => new TomlScalar(number.Value, _source, start),
            BooleanValueSyntax boolean => new TomlScalar(boolean.Value, _source, start),
            _ => new TomlScalar(ReadDateTime((DateTimeValueSyntax)syntax), _source, start),
        };
        value.End = EndOf(syntax);
        return value;
    }

    private TomlArray ReadArray(ArraySyntax syntax, int start)
    {
        var array = new TomlArray(_source, start, isTables: false);
        foreach (var item in syntax.Items)
        {
            array.Add(ReadValue(item.Value!));
        }

        return array;
    }

    private TomlTable ReadInlineTable(InlineTableSyntax syntax, int start)
    {
        var table = new TomlTable(_source, start, TableDefinition.Inline);
        if (BrokenTable is null && HasLineBreak(syntax))
        {
            BrokenTable = _source.Failure("inline table over several lines, which is new in TOML 1.1", start);
        }

        SyntaxToken? comma = null;
        foreach (var item in syntax.Items)
        {
            ReadExpression(table, item.KeyValue!);
            comma = item.Comma;
        }

        if (comma is not null)
        {
            NoteNewer("trailing comma in an inline table", StartOf(comma));
        }

        return table;
    }

    /// <summary>Whether a line ends between the entries of a table. Within an array or a string, TOML 1.0 allows that too.</summary>
    private bool HasLineBreak(InlineTableSyntax syntax)
    {
        var at = StartOf(syntax);
        foreach (var item in syntax.Items)
        {
            var value = item.KeyValue!.Value!;
            if (_source.Text.AsSpan(at..StartOf(value)).Contains('\n'))
            {
                return true;
            }

            at = EndOf(value);
        }

        return _source.Text.AsSpan(at..EndOf(syntax)).Contains('\n');
    }

    private long ReadInteger(IntegerValueSyntax syntax, int start)
        => syntax.Value >= 0 || _source.Text[start] == '-' ? syntax.Value : throw _source.Failure("the number does not fit into 64 bits", start);

    private string ReadString(StringValueSyntax syntax)
    {
        var (start, end) = (StartOf(syntax), EndOf(syntax));
        if (syntax.Token!.TokenKind == TokenKind.String && _source.LineEnd(start) < end)
        {
            throw _source.Failure("the string is not closed on its line", start);
        }

        if (_source.Text[start] == TomlText.BasicQuote)
        {
            for (var at = _source.Text.IndexOf('\\', start, end - start); at >= 0; at = _source.Text.IndexOf('\\', at + 2, end - at - 2))
            {
                if (_source.Text[at + 1] is 'e' or 'x')
                {
                    NoteNewer($"escape sequence \\{_source.Text[at + 1]}", at);
                }
            }
        }

        return SyntaxReader.Decode(syntax.Value!);
    }

    private TomlDateTime ReadDateTime(DateTimeValueSyntax syntax)
    {
        var text = _source.Text[StartOf(syntax)..EndOf(syntax)];
        var time = text.IndexOf(':', StringComparison.Ordinal);
        if (time > 0 && text.AsSpan(time + 3) is not [':', ..])
        {
            NoteNewer("time without seconds", StartOf(syntax));
        }

        return new TomlDateTime(
            syntax.Kind switch
            {
                SyntaxKind.LocalDateTime => TomlKind.LocalDateTime,
                SyntaxKind.LocalDate => TomlKind.LocalDate,
                SyntaxKind.LocalTime => TomlKind.LocalTime,
                _ => TomlKind.OffsetDateTime,
            },
            text);
    }

    private void NoteNewer(string syntax, int offset) => NewerSyntax ??= _source.Failure($"{syntax}, which is new in TOML 1.1", offset);

    private int StartOf(SyntaxNode node) => _source.Start + node.Span.Start.Offset;

    private int EndOf(SyntaxNode node) => _source.Start + node.Span.End.Offset + 1;
}
