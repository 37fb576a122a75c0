using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// The body of a large blob. It comes from one holder for a moment, which measures that holder's rate, and then from a
/// <see cref="ParallelDownload"/>. If that is no faster, one holder continues until the next trial.
/// </summary>
/// <param name="context">The request, which is for the whole blob.</param>
/// <param name="first">A holder's body, which this instance owns.</param>
internal sealed class SplitBody(FetchContext context, BodyStream first) : BodyStream(first.Answer)
{
    /// <summary>Fewer remaining bytes are not worth a trial.</summary>
    public const long MinLength = 48 * 1024 * 1024;

    /// <summary>More transfers than containerd runs for two pulls are many streams already.</summary>
    private const int MaxTransfers = 6;

    /// <summary>The pause before the next trial, when the holders or this node are unlikely to gain from one.</summary>
    private static readonly TimeSpan s_longTrialDelay = TimeSpan.FromSeconds(10);

    private readonly Digest _digest = context.Content.Digest!.Value;
    private BodyStream? _single = first;
    private ParallelDownload? _parallel;
    private long _offset = first.Answer.Offset;
    private (long At, long Offset) _sample = (context.Now, first.Answer.Offset);

    /// <summary>A holder that has just failed is not given more streams at once.</summary>
    private TimeSpan _trialDelay =
        context.Services.Health.HasFailed(first.Peer, context.Content.Digest!.Value) ? s_longTrialDelay : TransferTiming.Tick;

    public override bool IsSplit => _parallel is not null;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, StallWatch watch, TimeSpan timeout, Func<ValueTask<bool>>? keepWaiting = null)
    {
        if (_single is not null && (_offset == _parallel?.Start || IsTrialDue()))
        {
            await SwitchAsync(_single);
        }

        if (_single is null && _parallel is { } parallel)
        {
            var (count, sender) = await parallel.ReadAsync(buffer, timeout);
            _offset += count;
            Peer = count > 0 ? sender : Peer;
            WasClosed = parallel.HasFailed;
            if (count > 0 || parallel.Successor is not { } successor)
            {
                return count;
            }

            var rest = context.CreateRequest(new ByteRange(_offset, Answer.TotalLength - 1)) with { Total = Answer.TotalLength };
            _single = (await context.Services.Opener.OpenAsync(rest, [successor], context.Aborted)).Body;
            EndTrial(parallel);
        }

        if (_single is not { } single)
        {
            return 0;
        }

        var length = (int)Math.Min(buffer.Length, _parallel?.Start - _offset ?? long.MaxValue);
        var read = await single.ReadAsync(buffer[..length], watch, timeout, keepWaiting);
        _offset += read;
        Peer = single.Peer;
        WasClosed = single.WasClosed;
        return read;
    }

    /// <summary>The streams of a parallel download report their own failures.</summary>
    public override void Report(PeerHealth health, Digest? digest) => _single?.Report(health, digest);

    public override void Dispose()
    {
        base.Dispose();
        _single?.Dispose();
        Interlocked.Exchange(ref _parallel, null)?.Dispose();
    }

    private bool IsTrialDue() =>
        _parallel is null && Answer.TotalLength - _offset >= MinLength && context.Since(_sample.At) >= _trialDelay;

    /// <summary>Begins a trial. The single stream continues until the others have begun, and ends only if they have.</summary>
    private async ValueTask SwitchAsync(BodyStream single)
    {
        var services = context.Services;
        var rate = (_offset - _sample.Offset) / context.Since(_sample.At).TotalSeconds;
        if (_parallel is { } parallel)
        {
            if (!await parallel.HasBegunAsync())
            {
                EndTrial(parallel);
                return;
            }

            single.Dispose();
            _single = null;
        }
        else if (services.Statistics.ActiveCount > MaxTransfers)
        {
            // The others may end soon, but their memory is not free at once.
            _sample = (context.Now, _offset);
            _trialDelay = s_longTrialDelay;
        }
        else if (services.Health.IsDoubtful(_digest) || services.Memory.TryRentWindow(_digest) is not { } window)
        {
            _sample = (context.Now, _offset);
        }
        else
        {
            var lead = (long)Math.Clamp(rate * TransferTiming.RebalanceInterval.TotalSeconds, 256 * 1024, TransferLimits.MaxBuffered);
            _parallel = new ParallelDownload(context, single, _offset + lead, rate, window);
            await _parallel.AddStreamsAsync(isBesideFirst: true);
        }
    }

    /// <summary>A trial that gains nothing costs processor time. With several holders it may have met a bad moment.</summary>
    private void EndTrial(ParallelDownload trial)
    {
        var ticks = trial.KnowsSeveralHolders ? Math.Min(2 * _trialDelay.Ticks, s_longTrialDelay.Ticks) : 40 * _trialDelay.Ticks;
        _trialDelay = TimeSpan.FromTicks(ticks);
        _sample = (context.Now, _offset);
        _parallel = null;
        trial.Dispose();
    }
}
