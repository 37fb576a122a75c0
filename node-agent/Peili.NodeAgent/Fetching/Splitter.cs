using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Fetching;

/// <summary>
/// Decides when a blob is worth several streams: when much of it is left, and it has come from one node for a moment, which tells what that gives. What is
/// still on its way to the cluster comes from one node.
/// </summary>
/// <param name="context">The request.</param>
/// <param name="end">Offset after the last byte wanted.</param>
internal sealed class Splitter(FetchContext context, long end)
{
    /// <summary>So many bytes are worth it.</summary>
    public const long Least = 48 * 1024 * 1024;

    /// <summary>More transfers than containerd has for a pull or two are many streams already, and memory for each would be much.</summary>
    private const int MostTransfers = 6;

    /// <summary>Factor between two trials: the second one comes after 10 s, because a trial that gains nothing costs processor time.</summary>
    private const int Patience = 40;

    /// <summary>The same if several nodes hold the blob, up to those 10 s: then there is much to gain, and the trial may have met a bad moment.</summary>
    private const int PatienceWithSeveral = 2;

    private BodyStream? _body;
    private bool? _knewSeveral;
    private long _from;
    private long _since;
    private TimeSpan _after = TransferTiming.Tick;

    /// <summary>The body to go on with: the same one, or one that begins with it and has others beside it.</summary>
    /// <param name="body">Where the bytes come from.</param>
    /// <param name="offset">Offset of the next one.</param>
    public BodyStream Consider(BodyStream body, long offset)
    {
        _knewSeveral = (body as SplitBody)?.KnowsSeveral ?? _knewSeveral;
        if ((body as SplitBody)?.TakeBackFirst() is { } first)
        {
            (_from, _since) = (offset, context.Now);
            return first;
        }

        if (end - offset < Least || body is SplitBody || body.IsGrowing || context.Content.Digest is not { } digest)
        {
            return body;
        }

        if (_knewSeveral is { } several)
        {
            _after = several ? TransferTiming.Tick * Math.Min(_after / TransferTiming.Tick * PatienceWithSeveral, Patience)
                : _after * Patience;
            _knewSeveral = null;
        }

        if (body != _body)
        {
            (_body, _from, _since) = (body, offset, context.Now);
            return body;
        }

        var elapsed = context.Since(_since);
        if (elapsed < _after)
        {
            return body;
        }

        if (context.Services.Statistics.ActiveCount > MostTransfers)
        {
            // The others may end soon, but their memory is not free at once.
            (_from, _since, _after) = (offset, context.Now, TransferTiming.Tick * Patience);
            return body;
        }

        if (context.Services.Health.IsDoubtful(digest) || context.Services.Memory.TryRentWindow(digest) is not { } rented)
        {
            (_from, _since) = (offset, context.Now);
            return body;
        }

        _knewSeveral = false;
        return new SplitBody(body, offset, end, (offset - _from) / elapsed.TotalSeconds, rented, context);
    }
}
