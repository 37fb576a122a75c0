namespace Peili.Containerd.Toml.Parsing;

/// <summary>Which tables headers and dotted keys make, and which they may not touch any more.</summary>
/// <param name="source">The text.</param>
/// <param name="isGoToml1">Whether go-toml 1's rules count, by which headers and dotted keys may add to any table that is not in braces.</param>
internal sealed class TableBuilder(SourceText source, bool isGoToml1)
{
    private readonly HashSet<string> _headers = new(StringComparer.Ordinal);

    /// <summary>Refuses a header that was there before with the same characters, which is what go-toml 1 looks at.</summary>
    /// <param name="text">What stands between the brackets.</param>
    /// <param name="key">The last part of it.</param>
    /// <param name="isElement">Whether the brackets are double: the element's own tables can have the headers of the last one's.</param>
    public void NoteHeader(string text, KeyPart key, bool isElement)
    {
        if (isElement)
        {
            _headers.RemoveWhere(header => header.StartsWith($"{text}.", StringComparison.Ordinal));
        }

        if (!_headers.Add(text) && !isElement)
        {
            throw source.Failure($"'{SourceText.Shorten(key.Name)}' has this header already", key.Start);
        }
    }

    /// <summary>The table of a <c>[header]</c>.</summary>
    public TomlTable AddTable(TomlTable root, List<KeyPart> path, int start)
    {
        var parent = OpenParents(root, path);
        var key = path[^1];
        if (!parent.TryGetEntry(key.Name, out var entry))
        {
            return Create(parent, key, start, TableDefinition.Header);
        }

        if (isGoToml1 && entry.Value is TomlTable { Definition: not TableDefinition.Inline } present)
        {
            return present;
        }

        if (entry.Value is not TomlTable { Definition: TableDefinition.Implicit } table)
        {
            throw AlreadyDefined(key, entry);
        }

        table.Definition = TableDefinition.Header;
        table.Start = start;
        return table;
    }

    /// <summary>The table of an <c>[[header]]</c>.</summary>
    public TomlTable AddElement(TomlTable root, List<KeyPart> path, int start)
    {
        var parent = OpenParents(root, path);
        var key = path[^1];
        if (!parent.TryGetEntry(key.Name, out var entry))
        {
            entry = new TomlEntry(new TomlArray(source, start, isTables: true), key.Start, -1);
            parent.Add(key.Name, entry);
        }

        if (entry.Value is not TomlArray { IsTables: true } array)
        {
            throw AlreadyDefined(key, entry);
        }

        var table = new TomlTable(source, start, TableDefinition.Header);
        array.Add(table);
        return table;
    }

    /// <summary>The table that the last part of a dotted key goes into, which does not have it yet.</summary>
    public TomlTable OpenDotted(TomlTable table, List<KeyPart> path)
    {
        foreach (var part in path[..^1])
        {
            if (!table.TryGetEntry(part.Name, out var entry))
            {
                table = Create(table, part, part.Start, TableDefinition.Dotted);
            }
            else if (entry.Value is TomlTable inner && (inner.Definition == TableDefinition.Dotted || (isGoToml1 && inner.Definition != TableDefinition.Inline)))
            {
                table = inner;
            }
            else
            {
                throw AlreadyDefined(part, entry);
            }
        }

        var key = path[^1];
        return table.TryGetEntry(key.Name, out var present) ? throw AlreadyDefined(key, present) : table;
    }

    private TomlTable OpenParents(TomlTable table, List<KeyPart> path)
    {
        foreach (var part in path[..^1])
        {
            if (!table.TryGetEntry(part.Name, out var entry))
            {
                table = Create(table, part, part.Start, TableDefinition.Implicit);
                continue;
            }

            table = entry.Value switch
            {
                TomlTable { Definition: not TableDefinition.Inline } inner => inner,
                TomlArray { IsTables: true } array => (TomlTable)array[^1],
                _ => throw AlreadyDefined(part, entry),
            };
        }

        return table;
    }

    private TomlTable Create(TomlTable parent, KeyPart key, int start, TableDefinition definition)
    {
        var table = new TomlTable(source, start, definition);
        parent.Add(key.Name, new TomlEntry(table, key.Start, -1));
        return table;
    }

    private TomlException AlreadyDefined(KeyPart key, TomlEntry entry)
        => source.Failure(
            $"'{SourceText.Shorten(key.Name)}' is already {entry.Value.Describe()} ({source.PositionOf(entry.KeyStart)}), which this would redefine",
            key.Start);
}
