using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Resolves a tag in an outage, when its holders may disagree: to the digest that the registry named last, among those that are
/// complete for this node's platform. A tracker lists the holders, and all are compared, so every node gets the same digest.
/// </summary>
/// <remarks>
/// In a large cluster the tracker also polls them for all nodes, as a <see cref="TagArbiter"/>. That saves connections, but the tracker
/// may reach other holders than this node does. So a node of a small cluster polls them itself.
/// </remarks>
internal sealed class TagSelection(
    AgentOptions options,
    AdoptedTags adopted,
    ITagHolders nodes,
    TagArbiter arbiter,
    IOverlayHost overlay,
    OtherMembers members,
    PeerClient client,
    TimeProvider time)
{
    /// <summary>The longest wait for a tracker that has listed the holders, and may have crashed since.</summary>
    private static readonly TimeSpan s_arbiterTimeout = TimeSpan.FromSeconds(12);

    /// <summary>
    /// Yields the best digest, and then the result of asking the members if that differs. Take the second only if no node delivers the
    /// first. Yields nothing if no holder responds.
    /// </summary>
    /// <param name="tag">The request for a tag.</param>
    /// <param name="receivedAt">
    /// The timestamp of the request, if its containerd has a deadline. A silent registry may have used up most of it. The answers so far
    /// decide before it ends.
    /// </param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async IAsyncEnumerable<Digest> SelectAsync(
        ContentRequest tag, long? receivedAt, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var start = receivedAt ?? time.GetTimestamp();
        using var deadline = new CancellationTokenSource(TimeLeft(start), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var question = new TagQuestion(tag, Platform.Node.Architecture);
        var search = HolderSearch.Create(overlay.Node, members());
        var holders = await ListAsync(search, tag, end.Token);
        var first = search.IsSmallCluster
            ? await PollAsync(question, holders, end.Token)
            : await SharePollAsync(holders.Tracker, question, TimeLeft(start), end.Token);
        if (first is not null)
        {
            yield return Adopt(tag, first);
        }

        var sample = search.AddMembers(holders).Take(HolderSearch.MaxAskedAtOnce);
        if (await PollAsync(question, sample, end.Token) is { } second && second.Digest != first?.Digest)
        {
            yield return Adopt(tag, second);
        }
    }

    /// <inheritdoc cref="Names.Resolving.SelectDigest"/>
    public async Task<Digest?> SelectBestAsync(ContentRequest tag, long? receivedAt, CancellationToken cancellationToken) =>
        await SelectAsync(tag, receivedAt, cancellationToken).Select(digest => (Digest?)digest).FirstOrDefaultAsync(cancellationToken);

    private static async Task<HolderList> ListAsync(HolderSearch search, ContentRequest tag, CancellationToken end)
    {
        try
        {
            return await search.FindAsync(AnnouncedKeys.Of(tag), end);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The time is over, or the client has left. Only this node's own copy can still count.
            return HolderList.Empty;
        }
    }

    private TimeSpan TimeLeft(long start) => TimeSpan.FromTicks(Math.Max(0, (ProbeTiming.AnswerTime - time.GetElapsedTime(start)).Ticks));

    private Digest Adopt(ContentRequest tag, TagVersion version)
    {
        adopted.Add(tag.QualifiedName, version);
        return version.Digest;
    }

    private async Task<TagVersion?> PollAsync(TagQuestion question, HolderList holders, CancellationToken cancellationToken)
    {
        var poll = new TagPoll(question, nodes, time);
        await poll.RunAsync(holders, previous: null, cancellationToken);
        return poll.Best;
    }

    /// <summary>Returns the better of the tracker's choice and this node's copy, which may be newer; null without a choice.</summary>
    private async Task<TagVersion?> SharePollAsync(
        string? tracker, TagQuestion question, TimeSpan timeLeft, CancellationToken cancellationToken)
    {
        var own = PollAsync(question, HolderList.Empty, cancellationToken);
        var shared = await AskArbiterAsync(tracker, question, timeLeft, cancellationToken);
        return shared is null ? null : TagVersion.Choose(new[] { shared, await own }.OfType<TagVersion>());
    }

    /// <summary>Returns the choice of the tracker that has just listed the holders; null without a result in time.</summary>
    private async Task<TagVersion?> AskArbiterAsync(
        string? tracker, TagQuestion question, TimeSpan timeLeft, CancellationToken cancellationToken)
    {
        var timeout = TimeSpan.FromTicks(Math.Min(timeLeft.Ticks, s_arbiterTimeout.Ticks));

        // The last quarter is for the reply's way.
        var wait = timeout * 0.75;
        if (tracker == options.NodeName)
        {
            // Other pulls share the poll, so no holder may stay out of it because this one has no grant.
            return await arbiter.FindAsync(question with { Tag = question.Tag with { HasNoGrant = false } }, wait, cancellationToken);
        }

        if (tracker is null || overlay.Node?.FindMember(tracker) is not { } member)
        {
            return null;
        }

        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var path = TagArbiter.PathFor(question, wait);
        var reply = await client.GetAsync(member.Address.ToEndPoint(), path, TagArbiter.MaxLength, either.Token);
        return reply is null ? null : TagArbiter.Parse(reply);
    }
}
