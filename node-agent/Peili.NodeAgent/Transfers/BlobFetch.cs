using System.Runtime.CompilerServices;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>
/// The one loop that fetches a content: its bytes in order, from one source after the other. Who is asked next, <see cref="ISources"/> says; when a source is left,
/// and when containerd had better go upstream, <see cref="PullPolicy"/>.
/// </summary>
internal sealed class BlobFetch : IDisposable
{
    /// <summary>How often a slow source is thought about.</summary>
    private static readonly TimeSpan Thought = TimeSpan.FromMilliseconds(250);

    /// <summary>Connections to the last resort without a byte between them.</summary>
    private const int LastAttempts = 4;

    /// <summary>Enough for 30 GB from several nodes, in a mebibyte.</summary>
    private const int MostParts = 32_768;

    private readonly HashSet<Peer> _contributors = [];
    private readonly List<SentPart> _parts = [];
    private readonly ContentRequest _content;
    private readonly string? _registry;
    private readonly ISources _sources;
    private readonly PeerServices _peers;
    private readonly StallWatch _watch;
    private readonly PullClock _clock;
    private readonly Splitter? _splitter;
    private BodyStream? _body;
    private TimeSpan _thoughtAt;
    private int _lastAttempts;

    /// <param name="content">What is fetched.</param>
    /// <param name="first">The opened body it begins with.</param>
    /// <param name="end">Offset after the last byte wanted.</param>
    /// <param name="sources">Who is asked when that ends.</param>
    /// <param name="peers">Told of every change, and asked whether a silent peer is there.</param>
    /// <param name="watch">Bounds every read.</param>
    /// <param name="splitter">Says when to fetch from several nodes at once; null for never.</param>
    public BlobFetch(ContentRequest content, BodyStream first, long end, ISources sources, PeerServices peers, StallWatch watch, Splitter? splitter = null)
    {
        (_content, _registry, _body, _sources, _peers, _watch, _splitter) = (content, content.Registry, first, sources, peers, watch, splitter);
        (Offset, End, TotalLength) = (first.Answer.Offset, end, first.Answer.TotalLength);
        Source = first.IsGrowing ? TransferSource.Relay : TransferSource.Peer;
        _clock = peers.Policy.ClockOf(content);
    }

    /// <summary>Offset in the content of the next byte.</summary>
    public long Offset { get; private set; }

    public long End { get; }

    /// <summary>Length of the whole content.</summary>
    public long TotalLength { get; }

    /// <summary>Where the last bytes came from.</summary>
    public TransferSource Source { get; private set; }

    /// <summary>Who sent the bytes so far.</summary>
    public IReadOnlyCollection<Peer> Contributors => _contributors;

    /// <summary>Who sent what, from the first byte on; it grows with each read.</summary>
    public IReadOnlyList<SentPart> Parts => _parts;

    /// <summary>The name of who sent the last bytes.</summary>
    public string? Peer { get; private set; }

    /// <summary>Reads up to <paramref name="buffer"/>'s length. Zero when containerd is to go on elsewhere.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (_body is { } body)
        {
            if (body.IsGrowing && await _sources.PreferredAsync(body, Offset, End, cancellationToken) is { } preferred)
            {
                body.Dispose();
                Take(preferred, preferred.Peer);
                continue;
            }

            _clock.Begin();
            var read = await body.ReadAsync(buffer, _watch, _peers.Locator, _peers.Policy.SilenceOf(_clock, _registry, body.IsGrowing));
            var behind = _clock.End(_peers.Policy.WorthOf(_registry, read, body.IsGrowing));
            if (read == 0)
            {
                await ReplaceAsync(body, cancellationToken);
                continue;
            }

            Advance(body.Peer, read);
            Source = body.IsGrowing ? TransferSource.Relay : TransferSource.Peer;
            if (_registry is not null)
            {
                _peers.Policy.Rates.AddRelayed(_registry, read);
            }

            if (Offset < End && _peers.Policy.IsSlow(behind, _registry, body.IsGrowing) && behind > _thoughtAt)
            {
                _thoughtAt = behind + Thought;
                await ReconsiderAsync(body, cancellationToken);
            }
            else if (behind == TimeSpan.Zero)
            {
                _thoughtAt = TimeSpan.Zero;
            }

            if (_splitter is not null && _body == body)
            {
                _body = _splitter.Consider(body, Offset);
            }

            return read;
        }

        return 0;
    }

    /// <summary>Reads until <paramref name="buffer"/> is full, or nobody can go on; returns how much there is.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var filled = 0;
        while (filled < buffer.Length && await ReadAsync(buffer[filled..], cancellationToken) is > 0 and var read)
        {
            filled += read;
        }

        return filled;
    }

    public void Dispose() => _body?.Dispose();

    private void Advance(Peer sender, int read)
    {
        if (_parts is [.., var last] && last.End == Offset && last.Sender == sender)
        {
            _parts[^1] = last with { End = Offset + read };
        }
        else if (_parts.Count < MostParts)
        {
            _parts.Add(new SentPart(sender, Offset, Offset + read));
        }

        Offset += read;
        _lastAttempts = 0;
        Peer = sender.Name;
        _contributors.Add(sender);
    }

    private async ValueTask ReplaceAsync(BodyStream ended, CancellationToken cancellationToken)
    {
        var successor = (ended as SplitBody)?.Successor;
        ended.Dispose();
        _body = null;
        if (cancellationToken.IsCancellationRequested || _peers.Policy.IsOver(_clock, _registry, ended.IsGrowing))
        {
            return;
        }

        _clock.Begin();

        // Several nodes were no faster than one, or all of them failed, which they were blamed for.
        var before = successor ?? ended.Peer;
        var body = successor is { } peer ? await _peers.OpenPartAsync(_content, peer, Offset, End, cancellationToken) : null;
        body ??= await _sources.NextAsync(ended is SplitBody { HasBegun: true } ? null : ended, Offset, End, cancellationToken);

        // A holder closes its connections when certificates are rotated. If upstream does not answer, a holder that sent bytes is the last resort. Behind a full
        // link it can seem gone, and the first new connection can time out: the link still delivers what was sent before.
        var isLastResort = !ended.IsGrowing && _contributors.Contains(ended.Peer)
            && (ended.WasClosed || (ended.IsGone && _peers.Policy.IsDown(_content)));
        while (isLastResort && body is null && !cancellationToken.IsCancellationRequested && !_peers.Policy.CanFallBack(_clock, _registry)
            && _lastAttempts++ < LastAttempts)
        {
            body = await _peers.OpenPartAsync(_content, ended.Peer, Offset, End, cancellationToken);
        }

        _clock.End(TimeSpan.Zero);
        Take(body, before);
    }

    /// <summary>A source is slow: another node is better, or else upstream.</summary>
    private async ValueTask ReconsiderAsync(BodyStream slow, CancellationToken cancellationToken)
    {
        _clock.Begin();
        var better = slow is SplitBody ? null : await _sources.InsteadOfAsync(slow, Offset, End, cancellationToken);
        _clock.End(TimeSpan.Zero);
        if (better is not null)
        {
            slow.Dispose();
            Take(better, slow.Peer);
        }
        else if (_peers.Policy.IsOver(_clock, _registry, slow.IsGrowing) && await _sources.MayLeaveAsync(slow, Offset, cancellationToken))
        {
            slow.Dispose();
            _body = null;
        }
    }

    /// <param name="body">The next source; null for none.</param>
    /// <param name="before">The previous source. A new connection to the same node does not count as a resumption.</param>
    private void Take(BodyStream? body, Peer before)
    {
        if (body is not null && body.Answer.TotalLength != TotalLength)
        {
            body.Dispose();
            body = null;
        }

        _body = body;
        if (body is not null && body.Peer != before)
        {
            _peers.Statistics.CountResumption();
        }
    }
}
