using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>What a <see cref="TagPoll"/> asks each holder.</summary>
/// <param name="Tag">The request for a tag.</param>
/// <param name="Architecture">The architecture of the node that pulls.</param>
internal sealed record TagQuestion(ContentRequest Tag, string Architecture);
