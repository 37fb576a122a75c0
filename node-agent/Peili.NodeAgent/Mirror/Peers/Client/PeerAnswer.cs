using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>A peer's answer to a pull request; owns the open body.</summary>
internal sealed class PeerAnswer : IDisposable
{
    private HttpResponseMessage? _response;
    private Action? _ended;

    private PeerAnswer(Peer peer, PeerOutcome outcome, string? reason)
    {
        Peer = peer;
        Outcome = outcome;
        Reason = reason;
    }

    public Peer Peer { get; }

    public PeerOutcome Outcome { get; }

    /// <summary>Why it failed, for the log.</summary>
    public string? Reason { get; }

    /// <summary>Length of the whole content in bytes, whatever part of it was asked for.</summary>
    public long TotalLength { get; private init; }

    /// <summary>Offset of the body's first byte in the content.</summary>
    public long Offset { get; private init; }

    public string ContentType { get; private init; } = "application/octet-stream";

    /// <summary>What the peer says the content's digest is.</summary>
    public Digest? Digest { get; private init; }

    /// <summary>The value of <see cref="Common.Protocol.TagVersion.ResponseHeader"/>; null if the peer sent none.</summary>
    public string? TagVersion { get; private init; }

    /// <summary>True if the peer has a manifest from the repository of the request.</summary>
    public bool HasName { get; private init; }

    /// <summary>The value of <see cref="LastPullHeader"/>; null if the peer sent none.</summary>
    public TimeSpan? SinceLastPull { get; private init; }

    /// <inheritdoc cref="NameHeaders.Withheld"/>
    public bool IsWithheld { get; private init; }

    /// <summary>The nodes that the bytes come through, from their origin down to the peer; none when the peer holds the whole content.</summary>
    public IReadOnlyList<string> Path { get; private init; } = [];

    /// <summary>Nodes that a peer names which has enough to do.</summary>
    public IReadOnlyList<string> Instead { get; private init; } = [];

    /// <inheritdoc cref="RelayHeaders.LeftPeers"/>
    public IReadOnlyList<string> LeftPeers { get; private init; } = [];

    /// <summary>Null if the peer takes no part in the rollout, or does not say.</summary>
    public ParentReport? Report { get; private init; }

    /// <summary>The bytes that a peer has of a blob, if it refused the request; 0 if it did not report them.</summary>
    public long Received { get; private init; }

    /// <summary>The time that the peer's zone has lost to other zones.</summary>
    public TimeSpan ZoneDelay { get; private init; }

    /// <summary>The timestamp at which the request was sent.</summary>
    public long AskedAt { get; set; }

    public static PeerAnswer Of(Peer peer, PeerOutcome outcome, string? reason = null) => new(peer, outcome, reason);

    /// <summary>Reads status and headers. Takes the response over, and disposes it unless the outcome is <see cref="PeerOutcome.Found"/>.</summary>
    /// <param name="peer">Who answered.</param>
    /// <param name="response">Its answer, the body unread.</param>
    /// <param name="range">What was asked for; null for everything.</param>
    public static PeerAnswer Read(Peer peer, HttpResponseMessage response, ByteRange? range)
    {
        var answer = (int)response.StatusCode switch
        {
            200 when (range ?? new ByteRange(0, null)).First == 0 && response.Content.Headers.ContentLength is { } length => Found(peer, response, length, 0),
            206 when response.Content.Headers.ContentRange is { Unit: "bytes", From: { } from, Length: { } total }
                && range?.Of(total)?.Offset == from => Found(peer, response, total, from),
            404 => new PeerAnswer(peer, PeerOutcome.Absent, null) { IsWithheld = response.Headers.Contains(NameHeaders.Withheld) },
            503 when response.Headers.Contains(RelayHeaders.Instead) =>
                new PeerAnswer(peer, PeerOutcome.Refused, null)
                {
                    Instead = RelayHeaders.ReadNames(response, RelayHeaders.Instead),
                    LeftPeers = RelayHeaders.ReadNames(response, RelayHeaders.LeftPeers),
                    Report = ParentReport.Read(response),
                    Received = RelayHeaders.ReadReceived(response),
                },
            416 when range is not null => new PeerAnswer(peer, PeerOutcome.RangeNotSatisfiable, null) { TotalLength = response.Content.Headers.ContentRange?.Length ?? 0 },
            var status => Of(peer, PeerOutcome.Failed, $"unexpected answer, HTTP status {status}"),
        };
        if (answer.Outcome != PeerOutcome.Found)
        {
            response.Dispose();
        }

        return answer;
    }

    /// <summary>Has somebody told, once, when the body is closed; at once where there is none.</summary>
    public void OnEnd(Action ended)
    {
        _ended = ended;
        if (_response is null)
        {
            Dispose();
        }
    }

    /// <summary>The body, read once.</summary>
    public ValueTask<Stream> OpenBodyAsync(CancellationToken cancellationToken) =>
        _response is { } response ? new(response.Content.ReadAsStreamAsync(cancellationToken)) : throw new InvalidOperationException("This answer has no body.");

    public void Dispose()
    {
        _response?.Dispose();
        _response = null;
        Interlocked.Exchange(ref _ended, null)?.Invoke();
    }

    private static PeerAnswer Found(Peer peer, HttpResponseMessage response, long totalLength, long offset) =>
        new(peer, PeerOutcome.Found, null)
        {
            _response = response,
            TotalLength = totalLength,
            Offset = offset,
            ZoneDelay = RelayHeaders.ReadZoneDelay(response),
            LeftPeers = RelayHeaders.ReadNames(response, RelayHeaders.LeftPeers),
            Report = ParentReport.Read(response),
            Path = RelayHeaders.ReadNames(response, RelayHeaders.Path),
            TagVersion = response.Headers.TryGetValues(Common.Protocol.TagVersion.ResponseHeader, out var versions) ? versions.First() : null,
            HasName = response.Headers.TryGetValues(NameHeaders.HasName, out var named) && named.First() == "true",
            SinceLastPull = LastPullHeader.Read(response),
            ContentType = response.Content.Headers.ContentType?.ToString() ?? "application/octet-stream",
            Digest = response.Headers.TryGetValues("Docker-Content-Digest", out var values) && Oci.Digest.TryParse(values.First(), out var digest)
                ? digest
                : null,
        };
}
