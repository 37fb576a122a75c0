using Peili.AgentApi.Arguments;
using Peili.Shared;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>
/// A YAML file as k3s has it, which reads by Go's yaml.v2 into records: nothing is unset, a key that comes twice counts as it stands last, <c>&lt;&lt;</c> puts another
/// mapping's keys in where it stands, and <c>True</c> and <c>yes</c> are booleans. What is wrong is told by file, line and column.
/// </summary>
/// <param name="name">The option and the file, for messages.</param>
internal sealed class GoYaml(string name)
{
    private readonly Dictionary<AnchorName, GoYamlNode> _anchors = [];

    /// <summary>Reads the file's first document; null when it is empty.</summary>
    /// <exception cref="UsageException">It is not there, or not YAML.</exception>
    public GoYamlNode? Load(string path)
    {
        try
        {
            var parser = new BoundedYamlParser(BoundedYamlParser.ReadFile(path));
            parser.Consume<StreamStart>();
            return parser.TryConsume<DocumentStart>(out _) ? Read(parser) : null;
        }
        catch (YamlException exception)
        {
            throw Wrong(exception.Start, exception.Message);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{name}: {exception.Message}");
        }
    }

    /// <summary>A mapping's keys and values in their order, of which the last of a name counts; none where there is nothing.</summary>
    /// <exception cref="UsageException">It is no mapping.</exception>
    public IEnumerable<(GoYamlNode Key, GoYamlNode Value)> Mapping(GoYamlNode node)
    {
        if (IsNothing(node))
        {
            yield break;
        }

        if (!node.IsMapping)
        {
            throw Wrong(node, "must be a mapping of names to values");
        }

        for (var at = 0; at < node.Items.Count; at += 2)
        {
            var (key, value) = (node.Items[at], node.Items[at + 1]);
            if (key is not { Text: "<<", IsPlain: true })
            {
                yield return (key, value);
                continue;
            }

            // Of several, the first counts: so it is put in last.
            foreach (var merged in value.IsSequence ? value.Items.Reverse() : [value])
            {
                foreach (var entry in merged.IsMapping ? Mapping(merged) : throw Wrong(merged, "<< must refer to one or more mappings"))
                {
                    yield return entry;
                }
            }
        }
    }

    /// <summary>A list's values, or the value that stands there alone; none where there is nothing.</summary>
    public static IReadOnlyList<GoYamlNode> List(GoYamlNode node) => IsNothing(node) ? [] : node.IsSequence ? node.Items : [node];

    /// <summary>A plain value; null where there is nothing, or an empty text.</summary>
    /// <exception cref="UsageException">It is a mapping or a list.</exception>
    public string? Text(GoYamlNode node) => IsNothing(node) ? null : node.Text is { } text ? text.Length > 0 ? text : null : throw Wrong(node, "must be a plain value");

    /// <summary>True or false; false where there is nothing.</summary>
    /// <exception cref="UsageException">It is neither.</exception>
    public bool Flag(GoYamlNode node) =>
        !IsNothing(node) && (node is { IsPlain: true, Text: { } text } && YamlWords.ParseBoolean(text) is { } flag
            ? flag
            : throw Wrong(node, node.Text is { } other ? $"must be true or false, not {(node.IsPlain ? other : $"the text \"{other}\"")}" : "must be true or false"));

    /// <summary>Whether there is nothing, or a word for it.</summary>
    public static bool IsNothing(GoYamlNode node) => node is { IsPlain: true, Text: { } text } && YamlWords.IsNull(text);

    /// <summary>What is wrong with a node.</summary>
    public UsageException Wrong(GoYamlNode node, string message) => Wrong(node.Start, message);

    /// <summary>Where a node is, for messages.</summary>
    public string PlaceOf(GoYamlNode node) => $"{name}:{node.Start.Line}:{node.Start.Column}";

    private UsageException Wrong(Mark at, string message) => new($"{name}:{at.Line}:{at.Column}: {message}");

    private GoYamlNode Read(IParser parser)
    {
        if (parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors[alias.Value];
        }

        if (parser.TryConsume<Scalar>(out var scalar))
        {
            return Keep(scalar, new GoYamlNode(scalar.Start) { Text = scalar.Value, IsPlain = scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true } });
        }

        var isMapping = parser.Accept<MappingStart>(out _);
        var start = isMapping ? parser.Consume<MappingStart>() : (NodeEvent)parser.Consume<SequenceStart>();
        var items = new List<GoYamlNode>();
        while (!parser.Accept<MappingEnd>(out _) && !parser.Accept<SequenceEnd>(out _))
        {
            items.Add(Read(parser));
        }

        parser.MoveNext();
        return Keep(start, new GoYamlNode(start.Start) { Items = items, IsMapping = isMapping, IsSequence = !isMapping });
    }

    private GoYamlNode Keep(NodeEvent start, GoYamlNode node)
    {
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = node;
        }

        return node;
    }
}
