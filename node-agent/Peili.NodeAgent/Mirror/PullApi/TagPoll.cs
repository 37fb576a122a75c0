using System.Collections.Concurrent;
using Peili.Hosting;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// One round of asking the holders of a tag which digest they have. A slow holder may be the only one with the newest image, so the poll
/// waits while answers keep arriving, and <see cref="HolderPatience"/> longer.
/// </summary>
internal sealed class TagPoll(TagQuestion question, ITagHolders nodes, TimeProvider time)
{
    /// <summary>The silence after which a poll gives up on the holders that have not answered.</summary>
    public static readonly TimeSpan HolderPatience = TimeSpan.FromSeconds(3);

    /// <summary>The bound of a poll whose answers keep arriving.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(20);

    /// <summary>The time for which a later poll reuses an answer.</summary>
    public static readonly TimeSpan MaxAnswerAge = TimeSpan.FromSeconds(3);

    /// <summary>The patience with members that no tracker has listed. A silent one has more likely crashed than it is a holder.</summary>
    private static readonly TimeSpan s_memberPatience = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Reply> _replies = new(StringComparer.Ordinal);
    private volatile TagVersion? _own;

    /// <summary>The best version among the answers so far, by <see cref="TagVersion.Choose"/>; null if none has the tag.</summary>
    public TagVersion? Best => TagVersion.Choose(_replies.Values.Select(reply => reply.Version).Append(_own).OfType<TagVersion>());

    /// <summary>Asks some nodes and this one. Call it once.</summary>
    /// <param name="holders">The nodes to ask.</param>
    /// <param name="previous">An earlier poll of the same question, whose fresh answers are reused; null for none.</param>
    /// <param name="cancellationToken">Ends the poll with the answers so far.</param>
    public async Task RunAsync(HolderList holders, TagPoll? previous, CancellationToken cancellationToken)
    {
        var listed = holders.Announced.ToHashSet();
        var unasked = ReuseAnswers(holders, previous);
        using var bound = new CancellationTokenSource(MaxDuration, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);

        // The open requests, each with the silence that it is worth waiting for.
        var open = new Dictionary<Task, TimeSpan> { [Observe(ReadOwnAsync())] = HolderPatience };
        while ((open.Count > 0 || unasked.Count > 0) && !end.IsCancellationRequested)
        {
            while (open.Count < HolderSearch.MaxAskedAtOnce && unasked.TryDequeue(out var node))
            {
                open[Observe(AskAsync(node, end.Token))] = listed.Contains(node) ? HolderPatience : s_memberPatience;
            }

            Task next = Task.WhenAny(open.Keys).WaitAsync(open.Values.Max(), time, end.Token);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Silent nodes give up their places to those that are not asked yet. An answer still counts until the poll ends.
            var isSilent = !next.IsCompletedSuccessfully;
            foreach (var request in open.Keys.Where(request => isSilent || request.IsCompleted))
            {
                open.Remove(request);
            }
        }

        await end.CancelAsync();
    }

    /// <summary>A request may outlive the poll, so it reports its own failure.</summary>
    private static Task Observe(Task request)
    {
        request.Detach("tag poll");
        return request;
    }

    /// <summary>Copies the answers that still hold, and returns the other nodes.</summary>
    private Queue<LookupCandidate> ReuseAnswers(HolderList holders, TagPoll? previous)
    {
        var unasked = new Queue<LookupCandidate>();
        foreach (var node in holders.All)
        {
            var reply = previous?._replies.GetValueOrDefault(node.Name);

            // A node that lacked the tag and is listed now has pulled it since.
            var isFinal = reply?.Version?.HasTime ?? holders.Others.Contains(node);
            if (reply is not null && isFinal && time.GetElapsedTime(reply.ReceivedAt) <= MaxAnswerAge)
            {
                _replies[node.Name] = reply;
            }
            else
            {
                unasked.Enqueue(node);
            }
        }

        return unasked;
    }

    private async Task AskAsync(LookupCandidate node, CancellationToken cancellationToken)
    {
        var (hasAnswered, version) = await nodes.AskAsync(question, Peer.Of(node), cancellationToken);
        if (hasAnswered)
        {
            _replies[node.Name] = new Reply(version, time.GetTimestamp());
        }
    }

    private async Task ReadOwnAsync() => _own = await nodes.ReadOwnAsync(question);

    /// <summary>A node's answer. The version is null if it lacks the tag.</summary>
    private sealed record Reply(TagVersion? Version, long ReceivedAt);
}
