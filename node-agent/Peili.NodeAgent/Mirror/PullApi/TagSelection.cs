using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Resolves a tag in an outage, when its holders may disagree: to the digest that the registry named last, among those that are
/// complete for this node's platform. Every node compares the same holders, so all get the same digest.
/// </summary>
internal sealed class TagSelection(
    LocalTags localTags, AdoptedTags adopted, PeerOpener peers, AllHolders all)
{
    /// <summary>Returns the digest; null if no holder responds.</summary>
    /// <param name="request">The request for a tag.</param>
    /// <param name="local">The tag's digest on this node; null if it has none.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<Digest?> SelectAsync(ContentRequest request, Digest? local, CancellationToken cancellationToken)
    {
        var holders = await all.FindAsync(request, cancellationToken);
        var answers = Task.WhenAll(holders.Select(holder => AskAsync(holder, request, cancellationToken)));
        var own = local is { } digest
            ? await localTags.DescribeAsync(request.QualifiedName, digest, Platform.Node.Architecture, cancellationToken)
            : null;
        if (TagVersion.Choose([.. (await answers).Append(own).OfType<TagVersion>()]) is not { } chosen)
        {
            return null;
        }

        adopted.Add(request.QualifiedName, chosen);
        return chosen.Digest;
    }

    private async Task<TagVersion?> AskAsync(Peer peer, ContentRequest request, CancellationToken cancellationToken)
    {
        var head = new PeerRequest(HttpMethod.Head, request, ProbeTiming.Prompt) { Architecture = Platform.Node.Architecture };
        using var answer = (await peers.SendAsync(head, peer, cancellationToken)).Answer;
        return answer is { Outcome: PeerOutcome.Found, Digest: { } digest } ? TagVersion.Parse(digest, answer.TagVersion) : null;
    }
}
