using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Reads the version of a tag from a peer, by a HEAD request, or from this node's containerd.</summary>
internal sealed class TagHolders(LocalTags localTags, PeerOpener peers) : ITagHolders
{
    public async Task<(bool HasAnswered, TagVersion? Version)> AskAsync(
        TagQuestion question, Peer holder, CancellationToken cancellationToken)
    {
        var head = new PeerRequest(HttpMethod.Head, question.Tag, TagPoll.MaxDuration) { Architecture = question.Architecture };
        using var answer = (await peers.SendAsync(head, holder, cancellationToken)).Answer;
        return answer is { Outcome: PeerOutcome.Found, Digest: { } digest }
            ? (true, TagVersion.Parse(digest, answer.TagVersion))
            : (answer.Outcome == PeerOutcome.Absent, null);
    }

    public Task<TagVersion?> ReadOwnAsync(TagQuestion question) =>
        localTags.FindAsync(question.Tag, question.Architecture, CancellationToken.None);
}
