namespace Peili.NodeAgent.Mirror.PullApi.Lists;

/// <summary>The answer to <c>/v2/&lt;name&gt;/tags/list</c>.</summary>
internal sealed record TagList(string Name, IReadOnlyList<string> Tags);
