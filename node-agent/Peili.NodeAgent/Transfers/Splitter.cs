using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// Decides when a blob is worth several streams: when much of it is left, and it has come from one node for a moment, which tells what that gives. What is
/// still on its way to the cluster comes from one node.
/// </summary>
/// <param name="content">What is fetched, by digest.</param>
/// <param name="end">Offset after the last byte wanted.</param>
/// <param name="peers">Whom to turn to.</param>
/// <param name="memory">For what comes out of order.</param>
/// <param name="time">The clock.</param>
internal sealed class Splitter(ContentRequest content, long end, PeerServices peers, FetchMemory memory, TimeProvider time)
{
    /// <summary>So many bytes are worth it.</summary>
    public const long Least = 48 * 1024 * 1024;

    /// <summary>More transfers than containerd has for a pull or two are many streams already, and memory for each would be much.</summary>
    private const int MostTransfers = 6;

    private static readonly TimeSpan Trial = TimeSpan.FromMilliseconds(250);

    /// <summary>Factor between two trials: the second one comes after 10 s, because a trial that gains nothing costs processor time.</summary>
    private const int Patience = 40;

    /// <summary>The same if several nodes hold the blob, up to those 10 s: then there is much to gain, and the trial may have met a bad moment.</summary>
    private const int PatienceWithSeveral = 2;

    private BodyStream? _body;
    private bool? _knewSeveral;
    private long _from;
    private long _since;
    private TimeSpan _after = Trial;

    /// <summary>The body to go on with: the same one, or one that begins with it and has others beside it.</summary>
    /// <param name="body">Where the bytes come from.</param>
    /// <param name="offset">Offset of the next one.</param>
    public BodyStream Consider(BodyStream body, long offset)
    {
        _knewSeveral = (body as SplitBody)?.KnowsSeveral ?? _knewSeveral;
        if ((body as SplitBody)?.TakeBackFirst() is { } first)
        {
            (_from, _since) = (offset, time.GetTimestamp());
            return first;
        }

        if (end - offset < Least || body is SplitBody || body.IsGrowing || content.Digest is not { } digest)
        {
            return body;
        }

        if (_knewSeveral is { } several)
        {
            _after = several ? Trial * Math.Min(_after / Trial * PatienceWithSeveral, Patience) : _after * Patience;
            _knewSeveral = null;
        }

        if (body != _body)
        {
            (_body, _from, _since) = (body, offset, time.GetTimestamp());
            return body;
        }

        var elapsed = time.GetElapsedTime(_since);
        if (elapsed < _after)
        {
            return body;
        }

        if (peers.Statistics.ActiveCount > MostTransfers)
        {
            // The others may end soon, but their memory is not free at once.
            (_from, _since, _after) = (offset, time.GetTimestamp(), Trial * Patience);
            return body;
        }

        if (peers.Health.IsDoubtful(digest) || memory.TryRent(digest) is not { } rented)
        {
            (_from, _since) = (offset, time.GetTimestamp());
            return body;
        }

        _knewSeveral = false;
        return new SplitBody(body, offset, end, (offset - _from) / elapsed.TotalSeconds, rented, content, peers, time, () => memory.Return(digest));
    }
}
