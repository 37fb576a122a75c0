using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Asks single nodes for their version of a tag.</summary>
internal interface ITagHolders
{
    /// <summary>Asks another node. The version is null if that node lacks the tag, or has not answered.</summary>
    Task<(bool HasAnswered, TagVersion? Version)> AskAsync(TagQuestion question, Peer holder, CancellationToken cancellationToken);

    /// <summary>Returns this node's version; null if it lacks the tag.</summary>
    Task<TagVersion?> ReadOwnAsync(TagQuestion question);
}
