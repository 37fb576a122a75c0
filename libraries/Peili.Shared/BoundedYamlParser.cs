using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Peili.Shared;

/// <summary>
/// The parser for every YAML file that users supply. It limits length, depth and size, with aliases counted as what they stand for.
/// YamlDotNet has no such limits, and its recursion overflows the stack.
/// </summary>
public sealed class BoundedYamlParser(string text) : IParser
{
    private const int DefaultMaxLength = 1024 * 1024;
    private const int MaxDepth = 100;
    private const int MaxNodes = 500_000;

    private readonly string _text = text;
    private readonly Parser _parser = new(new StringReader(text));
    private readonly Stack<Collection> _open = new();

    /// <summary>The value is null until the anchored collection has ended.</summary>
    private readonly Dictionary<AnchorName, (int Nodes, int Height)?> _anchors = [];
    private int _nodes;

    /// <inheritdoc/>
    public ParsingEvent? Current => _parser.Current;

    /// <summary>Reads a file or a pipe. A byte order mark selects the encoding; the default is UTF-8.</summary>
    /// <exception cref="IOException">The file cannot be read, or is too long.</exception>
    public static string ReadFile(string path, int maxLength = DefaultMaxLength)
    {
        // Uninitialized, so that only the pages which the file fills take memory.
        var buffer = GC.AllocateUninitializedArray<char>(maxLength + 1);
        using var reader = File.OpenText(path);
        var length = reader.ReadBlock(buffer);
        return length <= maxLength ? new string(buffer, 0, length) : throw new IOException($"a YAML file must be at most {maxLength} characters");
    }

    /// <exception cref="YamlException">The text is not YAML, or exceeds a limit.</exception>
    public bool MoveNext()
    {
        if (!Advance())
        {
            return false;
        }

        switch (Current)
        {
            case DocumentStart:
                _anchors.Clear();
                break;
            case Scalar scalar:
                Add(nodes: 1, height: 0);
                Define(scalar.Anchor, (1, 0));
                break;
            case AnchorAlias alias:
                var (nodes, height) = Resolve(alias.Value);
                Add(nodes, height);
                break;
            case NodeEvent start:
                Add(nodes: 1, height: 1);
                Define(start.Anchor, null);
                _open.Push(new Collection(start.Anchor, _nodes - 1));
                break;
            case MappingEnd or SequenceEnd:
                var ended = _open.Pop();
                Add(nodes: 0, ended.Height);
                Define(ended.Anchor, (_nodes - ended.NodesBefore, ended.Height));
                break;
        }

        return true;
    }

    private bool Advance()
    {
        var last = Current?.End ?? Mark.Empty;
        try
        {
            return _parser.MoveNext();
        }
        catch (InvalidOperationException exception)
        {
            // YamlDotNet throws this, without a position, if the text ends inside brackets.
            throw new YamlException(last, last, "a bracket or brace is never closed", exception);
        }
        catch (YamlException exception) when (exception.Message.Contains(" tab ", StringComparison.Ordinal) && FindTab(last) is { } tab)
        {
            // YamlDotNet reports the start of the file, or the value before the tab.
            throw new YamlException(tab, tab, "the line begins with a tab, must be spaces", exception);
        }
    }

    /// <summary>Finds the first tab that indents a value, from the line of <paramref name="start"/> on.</summary>
    private Mark? FindTab(Mark start)
    {
        var offset = 0;
        foreach (var (index, line) in _text.Split('\n').Index())
        {
            var content = line.TrimStart();
            var column = line.IndexOf('\t', 0, line.Length - content.Length);
            if (index + 1 >= start.Line && column >= 0 && content is [not '#', ..])
            {
                return new Mark(offset + column, index + 1, column + 1);
            }

            offset += line.Length + 1;
        }

        return null;
    }

    private void Add(int nodes, int height)
    {
        if (_open.Count + height > MaxDepth)
        {
            throw Error($"is nested more than {MaxDepth} deep");
        }

        _nodes += nodes;
        if (_nodes > MaxNodes)
        {
            throw Error($"the file is too long: more than {MaxNodes} values, with aliases expanded");
        }

        if (_open.TryPeek(out var parent))
        {
            parent.Height = Math.Max(parent.Height, height + 1);
        }
    }

    private void Define(AnchorName anchor, (int Nodes, int Height)? size)
    {
        if (!anchor.IsEmpty)
        {
            _anchors[anchor] = size;
        }
    }

    private (int Nodes, int Height) Resolve(AnchorName anchor) =>
        _anchors.TryGetValue(anchor, out var size)
            ? size ?? throw Error($"*{anchor} contains itself")
            : throw Error($"there is no &{anchor}");

    private YamlException Error(string message) => new(Current!.Start, Current.End, message);

    private sealed record Collection(AnchorName Anchor, int NodesBefore)
    {
        public int Height { get; set; } = 1;
    }
}
