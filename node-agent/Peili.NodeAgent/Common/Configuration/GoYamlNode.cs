using YamlDotNet.Core;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>A value of a <see cref="GoYaml"/>: a plain one, a list, or a mapping, whose items are keys and values in turn.</summary>
/// <param name="Start">Where it begins.</param>
internal sealed record GoYamlNode(Mark Start)
{
    /// <summary>The plain value; null for a list and a mapping.</summary>
    public string? Text { get; init; }

    /// <summary>Whether the plain value stands without quotes.</summary>
    public bool IsPlain { get; init; }

    public bool IsMapping { get; init; }

    public bool IsSequence { get; init; }

    public IReadOnlyList<GoYamlNode> Items { get; init; } = [];
}
