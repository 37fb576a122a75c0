using System.Collections.Concurrent;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Asks the holders of a tag which digest they have, and chooses by <see cref="TagVersion.Choose"/>.</summary>
internal sealed class TagPoll(LocalContent local, LocalTags localTags, PeerOpener peers)
{
    /// <summary>Returns the best version among some holders and this node; null if none has the tag.</summary>
    /// <param name="request">The request for a tag.</param>
    /// <param name="architecture">The architecture of the node that pulls.</param>
    /// <param name="holders">The nodes to ask.</param>
    /// <param name="cancellationToken">Ends the poll.</param>
    public async Task<TagVersion?> RunAsync(
        ContentRequest request, string architecture, IReadOnlyCollection<Peer> holders, CancellationToken cancellationToken)
    {
        var versions = new ConcurrentBag<TagVersion>();
        var head = new PeerRequest(HttpMethod.Head, request, ProbeTiming.Prompt) { Architecture = architecture };

        // A client that leaves ends each request at once, so the loop needs no token.
        var limit = new ParallelOptions { MaxDegreeOfParallelism = HolderSearch.MaxAskedAtOnce };
        var asking = Parallel.ForEachAsync(holders, limit, async (holder, _) =>
        {
            using var answer = (await peers.SendAsync(head, holder, cancellationToken)).Answer;
            if (answer is { Outcome: PeerOutcome.Found, Digest: { } digest })
            {
                versions.Add(TagVersion.Parse(digest, answer.TagVersion));
            }
        });
        using var own = await local.OpenAsync(request, cancellationToken);
        if (own is not null)
        {
            versions.Add(await localTags.DescribeAsync(request.QualifiedName, own.Digest, architecture, cancellationToken));
        }

        await asking;
        return TagVersion.Choose(versions);
    }
}
