using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Resolves a tag in an outage, when its holders may disagree: to the digest that the registry named last, among those that are
/// complete for this node's platform. All holders are compared, so every node gets the same digest. In a small cluster each node asks
/// them itself. In a large one, the <see cref="TagArbiter"/> of the tag's tracker asks them for all.
/// </summary>
internal sealed class TagSelection(
    AgentOptions options,
    AdoptedTags adopted,
    AllHolders all,
    TagPoll poll,
    TagArbiter arbiter,
    IOverlayHost overlay,
    PeerClient client,
    TimeProvider time)
{
    /// <summary>Enough for a poll in which some holders are silent. After it, this node asks a sample.</summary>
    private static readonly TimeSpan s_arbiterTimeout = TimeSpan.FromSeconds(6);

    /// <summary>Returns the digest; null if no holder responds.</summary>
    /// <param name="request">The request for a tag.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<Digest?> SelectAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        var architecture = Platform.Node.Architecture;
        var shared = all.IsLargeCluster ? await AskArbiterAsync(request, architecture, cancellationToken) : null;
        var holders = shared is null ? await all.FindAsync(request, cancellationToken, sampleSize: HolderSearch.MaxAskedAtOnce) : [];

        // This node's own copy always counts: it may be newer than the shared result.
        var polled = await poll.RunAsync(request, architecture, holders, cancellationToken);
        if (TagVersion.Choose(new[] { shared, polled }.OfType<TagVersion>()) is not { } chosen)
        {
            return null;
        }

        adopted.Add(request.QualifiedName, chosen);
        return chosen.Digest;
    }

    /// <summary>Asks the tag's trackers in turn; one before 0.9.0 refuses at once. Returns null without a result in time.</summary>
    private async Task<TagVersion?> AskArbiterAsync(ContentRequest request, string architecture, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_arbiterTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            foreach (var tracker in overlay.Node?.GetTrackers(AnnouncedKeys.Of(request)) ?? [])
            {
                if (await AskTrackerAsync(tracker, request, architecture, either.Token) is { } version)
                {
                    return version;
                }
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // This node is the tracker, and its poll is slow.
        }

        return null;
    }

    private async Task<TagVersion?> AskTrackerAsync(
        string tracker, ContentRequest request, string architecture, CancellationToken cancellationToken)
    {
        if (tracker == options.NodeName)
        {
            return await arbiter.FindAsync(request, architecture, cancellationToken);
        }

        if (overlay.Node?.FindMember(tracker) is not { } member)
        {
            return null;
        }

        var path = TagArbiter.PathFor(request, architecture);
        var reply = await client.GetAsync(member.Address.ToEndPoint(), path, TagArbiter.MaxLength, cancellationToken);
        return reply is null ? null : TagArbiter.Parse(reply);
    }
}
