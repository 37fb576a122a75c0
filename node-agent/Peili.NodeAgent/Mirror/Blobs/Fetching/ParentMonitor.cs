using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Asks a parent that is still downloading a blob how much it has. A stream is slow only while its parent has bytes that it has not
/// delivered. Otherwise it waits for upstream, as this node would.
/// </summary>
internal sealed class ParentMonitor(FetchContext context, BodyStream body)
{
    /// <summary>A parent sends its headers only when it has the first byte.</summary>
    private long _length = body.Answer.Offset + 1;

    private Task<bool> _poll = Task.FromResult(true);

    /// <summary>The timestamp of the last poll.</summary>
    public long PolledAt { get; private set; } = context.Now;

    /// <summary>What the parent has last said of its own pull.</summary>
    public ParentReport? Report { get; private set; } = body.Answer.Report;

    /// <summary>Returns true if the parent is known to have a byte.</summary>
    public bool Has(long offset) => Volatile.Read(ref _length) > offset;

    /// <summary>Polls the parent, at most once a heartbeat. Returns false if it did not respond.</summary>
    public Task<bool> PollAsync()
    {
        if (_poll.IsCompleted && context.Since(PolledAt) >= TransferTiming.Heartbeat)
        {
            PolledAt = context.Now;
            _poll = AskAsync();
        }

        return _poll;
    }

    private async Task<bool> AskAsync()
    {
        var question = context.CreateQuestion(ordinal: 0, TimeSpan.Zero);
        var request = context.CreateRequest(null, isRelay: true) with { Method = HttpMethod.Head, Relay = question };
        using var answer = (await context.Services.Opener.SendAsync(request, body.Peer, CancellationToken.None)).Answer;
        context.Learn(answer);
        Report = answer.Report ?? Report;
        Volatile.Write(ref _length, Math.Max(_length, answer.Outcome == PeerOutcome.Found ? answer.TotalLength : answer.Received));
        return answer.Outcome is not (PeerOutcome.Failed or PeerOutcome.Cancelled);
    }
}
