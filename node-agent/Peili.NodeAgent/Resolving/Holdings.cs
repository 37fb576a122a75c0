using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>
/// Finds out whether the cluster holds an image under the name that a pull uses. The directory has a tag under its whole name, but a
/// digest under none, so its holders are asked.
/// </summary>
internal sealed class Holdings(LocalContent local, PeerOpener peers, AllHolders all)
{
    /// <param name="question">The manifest, by tag or by digest.</param>
    /// <param name="isLastChance">True if the pull may fail unless a holder is found.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<Holding> FindAsync(ContentRequest question, bool isLastChance, CancellationToken cancellationToken)
    {
        using var found = await local.OpenAsync(question, cancellationToken);
        if (found is not null && (question.Digest is null || local.HasName(question, found.Digest)))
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

        var holding = await AskAsync(holders, question, cancellationToken);
        if (holding == Holding.Named || !isLastChance)
        {
            return holding;
        }

        var others = (await all.FindAsync(question, cancellationToken)).Except(holders);
        var further = await AskAsync(others, question, cancellationToken);
        return further > holding ? further : holding;
    }

    private async Task<Holding> AskAsync(IEnumerable<Peer> holders, ContentRequest question, CancellationToken cancellationToken)
    {
        var best = Holding.OtherName;
        await foreach (var asked in Task.WhenEach(holders.Select(holder => AskAsync(holder, question, cancellationToken))))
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

    private async Task<Holding> AskAsync(Peer holder, ContentRequest question, CancellationToken cancellationToken)
    {
        var head = new PeerRequest(HttpMethod.Head, question, ProbeTiming.Prompt);
        using var answer = (await peers.SendAsync(head, holder, cancellationToken)).Answer;
        return answer switch
        {
            { Outcome: not PeerOutcome.Found } => Holding.None,
            { HasName: true } => Holding.Named,
            { HasName: null } => Holding.Unconfirmed,
            _ => Holding.OtherName,
        };
    }
}
