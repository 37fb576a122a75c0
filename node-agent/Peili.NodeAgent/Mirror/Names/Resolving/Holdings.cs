using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Finds out whether the cluster holds an image under the name that a pull uses. The directory has a tag under its whole name, but a
/// digest under none, so its holders are asked.
/// </summary>
internal sealed class Holdings(LocalContent local, PeerOpener peers, AllHolders all) : IHoldings
{
    /// <summary>The time that a busy holder gets when the pull depends on its answer.</summary>
    private static readonly TimeSpan s_longTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Gives each holder the time in which a healthy one responds.</summary>
    /// <param name="question">The manifest, by tag or by digest.</param>
    /// <param name="isLastChance">True if the pull may fail unless a holder is found.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public Task<Holding> FindAsync(ContentRequest question, bool isLastChance, CancellationToken cancellationToken) =>
        FindAsync(question, isLastChance, ProbeTiming.Prompt, cancellationToken);

    /// <summary>Waits for busy holders too.</summary>
    public Task<Holding> FindInOutageAsync(ContentRequest question, CancellationToken cancellationToken) =>
        FindAsync(question, isLastChance: true, s_longTimeout, cancellationToken);

    /// <summary>Returns true if a node holds the content under any name. No holder is asked.</summary>
    public async Task<bool> ExistsAsync(ContentRequest content, CancellationToken cancellationToken)
    {
        using var found = await local.OpenAsync(content, cancellationToken);
        return found is not null || (await peers.LocateAsync(content, cancellationToken)).Count > 0;
    }

    private async Task<Holding> FindAsync(ContentRequest question, bool isLastChance, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var found = await local.OpenAsync(question, cancellationToken);
        if (found is not null && (question.Digest is null || await local.HasNameAsync(question, found.Digest, cancellationToken)))
        {
            return Holding.Named;
        }

        var holders = await peers.LocateAsync(question, cancellationToken, isLastChance);
        if (holders.Count == 0)
        {
            return found is null ? Holding.None : Holding.OtherName;
        }

        if (question.Digest is null)
        {
            return Holding.Named;
        }

        var head = new PeerRequest(HttpMethod.Head, question, timeout);
        var holding = await AskAsync(holders, head, cancellationToken);
        if (holding == Holding.Named || !isLastChance)
        {
            return holding;
        }

        var others = (await all.FindAsync(question, cancellationToken)).Except(holders);
        var further = await AskAsync(others, head, cancellationToken);
        return further > holding ? further : holding;
    }

    private async Task<Holding> AskAsync(IEnumerable<Peer> holders, PeerRequest head, CancellationToken cancellationToken)
    {
        var best = Holding.OtherName;
        await foreach (var asked in Task.WhenEach(holders.Select(holder => AskAsync(holder, head, cancellationToken))))
        {
            var holding = await asked;
            if (holding == Holding.Named)
            {
                return holding;
            }

            best = holding > best ? holding : best;
        }

        return best;
    }

    private async Task<Holding> AskAsync(Peer holder, PeerRequest head, CancellationToken cancellationToken)
    {
        using var answer = (await peers.SendAsync(head, holder, cancellationToken)).Answer;
        return answer switch
        {
            { Outcome: PeerOutcome.Cancelled } => Holding.Unanswered,
            { Outcome: not PeerOutcome.Found } => Holding.None,
            { HasName: true } => Holding.Named,
            _ => Holding.OtherName,
        };
    }
}
