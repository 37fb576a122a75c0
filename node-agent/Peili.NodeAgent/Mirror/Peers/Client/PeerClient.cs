using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.Shared;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>Requests to peers over HTTP/1.1. Failures are values here: an unreachable peer is everyday business.</summary>
internal sealed class PeerClient : IDisposable
{
    /// <summary>A handshake costs milliseconds of processor on both sides; the listener of the other side waits longer still.</summary>
    private static readonly TimeSpan IdleConnectionTimeout = TimeSpan.FromSeconds(90);

    private static readonly MediaTypeHeaderValue Protobuf = new("application/x-protobuf");

    /// <summary>A connection may outlive the request that began it, and serve the next one.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Shorter than the other side lets a connection live, so that it ends between two requests.</summary>
    private static readonly TimeSpan ConnectionLifetime = TimeSpan.FromMinutes(50);

    private readonly MutualTls? _tls;
    private readonly MemoryBudget _memory;
    private volatile Connections _connections;

    /// <param name="tls">How peers prove themselves; null to talk in the clear.</param>
    /// <param name="memory">The budget for read buffers; null for one of its own.</param>
    public PeerClient(MutualTls? tls = null, MemoryBudget? memory = null)
    {
        (_tls, _memory) = (tls, memory ?? new MemoryBudget());
        _connections = Connect();
    }

    /// <summary>Creates a client that uses a handler instead of sockets, and owns it.</summary>
    internal PeerClient(HttpMessageHandler network)
    {
        _memory = new MemoryBudget();
        _connections = new Connections(null, new HttpMessageInvoker(network));
    }

    /// <summary>Sends one request and returns once the headers are in. Bounded by <paramref name="cancellationToken"/> and the connect timeout.</summary>
    /// <param name="method">GET or HEAD.</param>
    /// <param name="peer">Whom to ask.</param>
    /// <param name="content">For what.</param>
    /// <param name="range">Part of it; null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="relay">What this node says of itself where a content that is still on its way will do; null where it will not.</param>
    /// <param name="architecture">
    /// This node's architecture, to get a <see cref="TagVersion"/> with the answer for a tag; null for none.
    /// </param>
    public async ValueTask<PeerAnswer> SendAsync(
        HttpMethod method, Peer peer, ContentRequest content, ByteRange? range, CancellationToken cancellationToken,
        RelayQuestion? relay = null, string? architecture = null)
    {
        using var request = new HttpRequestMessage(method, UriOf(peer.Address, content.PathAndQuery)) { Version = HttpVersion.Version11 };
        if (range is { } bytes)
        {
            request.Headers.Range = bytes.First is null ? new RangeHeaderValue(null, bytes.Last) : new RangeHeaderValue(bytes.First, bytes.Last);
        }

        if (relay is { } question)
        {
            request.Headers.TryAddWithoutValidation(RelayQuestion.Header, question.ToString());
        }

        if (content is { Path.Kind: ContentKind.Manifest, HasNoGrant: false })
        {
            request.Headers.TryAddWithoutValidation(NameHeaders.ChecksGrants, "true");
        }

        if (content.Report is { } step)
        {
            request.Headers.TryAddWithoutValidation(LastPullHeader.Name, step.ToString());
        }

        if (architecture is not null)
        {
            request.Headers.TryAddWithoutValidation(TagVersion.RequestHeader, architecture);
        }

        try
        {
            var response = await Http.SendAsync(request, cancellationToken);
            var answer = PeerAnswer.Read(peer, response, range);
            if (answer.Outcome != PeerOutcome.Found || (content.Digest ?? answer.Digest) is not null)
            {
                return answer;
            }

            answer.Dispose();
            return PeerAnswer.Of(peer, PeerOutcome.Failed, "its response for a tag has no digest");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return PeerAnswer.Of(peer, PeerOutcome.Cancelled);
        }
        catch (OperationCanceledException)
        {
            return PeerAnswer.Of(peer, PeerOutcome.Failed, $"no connection within {s_connectTimeout.TotalSeconds:0} s");
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException)
        {
            return PeerAnswer.Of(peer, PeerOutcome.Failed, RequestFailures.CauseOf(exception).Message);
        }
    }

    /// <summary>Posts a body and reads the whole reply; null when there is none: refused, broken, or too long.</summary>
    /// <param name="to">The peer endpoint.</param>
    /// <param name="path">Of the method.</param>
    /// <param name="body">A protobuf message.</param>
    /// <param name="maxReply">In bytes.</param>
    /// <param name="cancellationToken">Bounds the call, together with the connect timeout.</param>
    public async Task<byte[]?> PostAsync(IPEndPoint to, string path, ReadOnlyMemory<byte> body, int maxReply, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, UriOf(to, path)) { Version = HttpVersion.Version11, Content = new ReadOnlyMemoryContent(body) };
        request.Content.Headers.ContentType = Protobuf;
        return await ReadAsync(request, maxReply, cancellationToken);
    }

    /// <summary>Gets a whole reply; null when there is none, as with <see cref="PostAsync"/>.</summary>
    /// <param name="from">The peer endpoint.</param>
    /// <param name="pathAndQuery">Of the document.</param>
    /// <param name="maxReply">In bytes.</param>
    /// <param name="cancellationToken">Bounds the call, together with the connect timeout.</param>
    public async Task<byte[]?> GetAsync(IPEndPoint from, string pathAndQuery, int maxReply, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, UriOf(from, pathAndQuery)) { Version = HttpVersion.Version11 };
        return await ReadAsync(request, maxReply, cancellationToken);
    }

    public void Dispose() => _connections.Http.Dispose();

    private async Task<byte[]?> ReadAsync(HttpRequestMessage request, int maxReply, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await Http.SendAsync(request, cancellationToken);
            if (response.StatusCode != HttpStatusCode.OK || response.Content.Headers.ContentLength is not { } length || length > maxReply)
            {
                return null;
            }

            var reply = new byte[length];
            await using var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
            await stream.ReadExactlyAsync(reply, cancellationToken);
            return reply;
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Connections made under these credentials. After a change the old ones take no more requests, and close when they have been idle.</summary>
    private HttpMessageInvoker Http
    {
        get
        {
            var connections = _connections;
            if (!ReferenceEquals(connections.Credentials, _tls?.Credentials))
            {
                _connections = connections = Connect();
            }

            return connections.Http;
        }
    }

    private Connections Connect()
    {
        var credentials = _tls?.Credentials;
        var handler = new SocketsHttpHandler
        {
            // Each caller has a deadline of its own, which follows the round trip.
            ConnectTimeout = s_connectTimeout,
            PooledConnectionIdleTimeout = IdleConnectionTimeout,
            PooledConnectionLifetime = ConnectionLifetime,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = 16,
            MaxResponseDrainSize = 64 * 1024,
        };
        if (_tls is { } tls)
        {
            handler.ConnectCallback = (context, cancellationToken) => ShakeHandsAsync(context, tls, cancellationToken);
        }

        return new Connections(credentials, new HttpMessageInvoker(handler));
    }

    private async ValueTask<Stream> ShakeHandsAsync(
        SocketsHttpConnectionContext context, MutualTls tls, CancellationToken cancellationToken)
    {
        var stream = new SslStream(await WideReadStream.ConnectAsync(context, _memory, cancellationToken));
        try
        {
            await stream.AuthenticateAsClientAsync(tls.ForClient(), cancellationToken);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>TLS lies below what the HTTP client knows of.</summary>
    private static Uri UriOf(IPEndPoint peer, string pathAndQuery) => new($"http://{peer}{pathAndQuery}");

    private sealed record Connections(PeerCredentials? Credentials, HttpMessageInvoker Http);
}
