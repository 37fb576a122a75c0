using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Peili.AgentApi.Security;
using Peili.Shared;

namespace Peili.AgentApi;

/// <summary>Calls agents as the operator, over mutual TLS 1.3. Safe for use by many threads.</summary>
public sealed class AgentClient : IDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);
    private static readonly MediaTypeHeaderValue s_protobuf = new(AgentMethods.ContentType);

    private readonly Func<PeerCredentials> _credentials;
    private readonly TimeProvider _time;
    private readonly TimeSpan _timeout;
    private readonly Lock _lock = new();
    private (PeerCredentials Credentials, HttpMessageInvoker Http)? _current;

    /// <summary>Makes a client. Nothing is connected yet.</summary>
    /// <param name="credentials">Asked at every call, so that new certificates count at once.</param>
    /// <param name="time">The clock of bounds and of certificates.</param>
    /// <param name="timeout">Of a whole call.</param>
    public AgentClient(Func<PeerCredentials> credentials, TimeProvider time, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        ArgumentNullException.ThrowIfNull(time);
        (_credentials, _time, _timeout) = (credentials, time, timeout);
    }

    /// <summary>What the agent says of itself and of its node.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public Task<StatusReply> StatusAsync(AgentEndpoint agent, CancellationToken cancellationToken) =>
        StatusAsync(agent, new StatusRequest(), cancellationToken);

    /// <summary>The same with a request that may ask for the node's inventory.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public async Task<StatusReply> StatusAsync(AgentEndpoint agent, StatusRequest request, CancellationToken cancellationToken)
    {
        var reply = await CallAsync(agent, AgentMethods.Status, request, StatusReply.Parser, cancellationToken);
        return reply.NodeName == agent.Node ? reply : throw DescribeOtherNode(agent, reply.NodeName);
    }

    /// <summary>The members that the agent knows. The connection stays open for the next call.</summary>
    /// <param name="agent">The agent.</param>
    /// <param name="known">The hash of the last reply, 0 for none: the members are left out where it is still the same.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public Task<MembersReply> MembersAsync(AgentEndpoint agent, ulong known, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Members, new MembersRequest { Known = known }, MembersReply.Parser, cancellationToken);

    /// <summary>Tells the agent its node's zone and address.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public Task SetNodeAsync(AgentEndpoint agent, SetNodeRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.SetNode, request, SetNodeReply.Parser, cancellationToken);

    /// <summary>Has the agent write containerd's hosts, and keep them.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public Task AcquireAsync(AgentEndpoint agent, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Acquire, new AcquireRequest(), AcquireReply.Parser, cancellationToken);

    /// <summary>Has the agent put containerd's hosts back, and leave them alone until <see cref="AcquireAsync"/>.</summary>
    /// <returns>Files that could not be put back, each with the reason.</returns>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public Task<IReadOnlyList<string>> ReleaseAsync(AgentEndpoint agent, CancellationToken cancellationToken) =>
        ReleaseAsync(agent, new ReleaseRequest(), cancellationToken);

    /// <summary>The same with a request that may ask for a handover to the node's next agent.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or not with that.</exception>
    public async Task<IReadOnlyList<string>> ReleaseAsync(AgentEndpoint agent, ReleaseRequest request, CancellationToken cancellationToken)
    {
        var reply = await CallAsync(agent, AgentMethods.Release, request, ReleaseReply.Parser, cancellationToken);
        return reply.Left;
    }

    /// <summary>Has the agent report in its status whether images are on its node.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task WatchAsync(AgentEndpoint agent, WatchRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Watch, request, WatchReply.Parser, cancellationToken);

    /// <summary>The same with a <see cref="WatchRequest"/> that was serialized once for thousands of agents.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task WatchAsync(AgentEndpoint agent, byte[] request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Watch, request, WatchReply.Parser, cancellationToken);

    /// <summary>Replaces the images that the agent is to stage. Its status tells how far they are.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task StageAsync(AgentEndpoint agent, StageRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Stage, request, StageReply.Parser, cancellationToken);

    /// <summary>Replaces the copies of ImageSets that the agent pins. Its status reports those that it cannot pin.</summary>
    public Task PinAsync(AgentEndpoint agent, PinRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Pin, request, PinReply.Parser, cancellationToken);

    /// <summary>Replaces the loaded images that the agent knows. Its status reports its copies.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task LoadAsync(AgentEndpoint agent, LoadRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.Load, request, LoadReply.Parser, cancellationToken);

    /// <summary>Begins the provider check of a repository that the agent's status lists.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task<BeginCheckReply> BeginCheckAsync(AgentEndpoint agent, BeginCheckRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.BeginCheck, request, BeginCheckReply.Parser, cancellationToken);

    /// <summary>Sends the result of a provider check.</summary>
    /// <exception cref="AgentUnreachableException">It does not answer, or refuses the request.</exception>
    public Task<EndCheckReply> EndCheckAsync(AgentEndpoint agent, EndCheckRequest request, CancellationToken cancellationToken) =>
        CallAsync(agent, AgentMethods.EndCheck, request, EndCheckReply.Parser, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _current?.Http.Dispose();

    // What runs on the former connections runs to its end, and they are closed when nobody needs them.
    private HttpMessageInvoker Http()
    {
        var credentials = _credentials();
        lock (_lock)
        {
            if (_current is not { } current || current.Credentials != credentials)
            {
                _current = current = (credentials, new HttpMessageInvoker(HandlerOf(credentials)));
            }

            return current.Http;
        }
    }

    private SocketsHttpHandler HandlerOf(PeerCredentials credentials) => new()
    {
        ConnectTimeout = s_connectTimeout,
        MaxConnectionsPerServer = 2,
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        SslOptions = PeerHandshake.ForClient(credentials, (certificate, intermediates) => Accepts(credentials, certificate, intermediates)),
    };

    /// <exception cref="CertificateNotYetValidException">Only an exception carries a cause out of the handshake.</exception>
    private bool Accepts(PeerCredentials credentials, X509Certificate? certificate, X509Certificate2[] intermediates)
    {
        var now = _time.GetUtcNow();
        var refusal = credentials.Refuse(certificate, intermediates, now);
        var validFrom = (certificate as X509Certificate2)?.NotBefore.ToUniversalTime();
        if (refusal == RefusalReason.NotTimeValid && now.UtcDateTime < validFrom)
        {
            throw new CertificateNotYetValidException(validFrom.Value);
        }

        return refusal is null;
    }

    private Task<T> CallAsync<T>(AgentEndpoint agent, string method, IMessage request, MessageParser<T> parser, CancellationToken token)
        where T : IMessage<T> => CallAsync(agent, method, request.ToByteArray(), parser, token);

    private async Task<T> CallAsync<T>(
        AgentEndpoint agent, string method, byte[] request, MessageParser<T> parser, CancellationToken cancellationToken)
        where T : IMessage<T>
    {
        // One agent gives the member table every few seconds. Thousands are asked for the rest now and then: connections that wait for
        // that cost more than handshakes do.
        var keepsConnection = method == AgentMethods.Members;

        // An open connection does not notice that its node has lost power. That must not take longer than a new one's failure.
        var timeout = keepsConnection ? s_connectTimeout : _timeout;
        using var limit = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using var post = new HttpRequestMessage(HttpMethod.Post, new Uri($"https://{agent.Address}{method}"));
        post.Content = new ByteArrayContent(request);
        post.Content.Headers.ContentType = s_protobuf;
        post.Headers.Add(AgentMethods.NodeHeader, Uri.EscapeDataString(agent.Node));
        post.Headers.ConnectionClose = !keepsConnection;
        try
        {
            using var answer = await Http().SendAsync(post, either.Token);
            if (answer.StatusCode != HttpStatusCode.OK)
            {
                throw DescribeRefusal(agent, method, answer);
            }

            if (keepsConnection)
            {
                timeout = _timeout;
                limit.CancelAfter(timeout);
            }

            return parser.ParseFrom(await ReadAsync(answer, $"{agent.Address}{method}", either.Token));
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            var waited = limit.IsCancellationRequested ? timeout : s_connectTimeout;
            throw new AgentUnreachableException($"{agent.Address} does not answer within {waited.TotalSeconds:0.#} s", exception);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or IOException or InvalidProtocolBufferException)
        {
            var cause = RequestFailures.CauseOf(exception).Message;
            throw new AgentUnreachableException($"{agent.Address} does not answer: {cause}", exception);
        }
    }

    private static AgentUnreachableException DescribeRefusal(AgentEndpoint agent, string method, HttpResponseMessage answer)
    {
        if (answer.StatusCode == HttpStatusCode.Conflict && answer.Headers.TryGetValues(AgentMethods.NodeHeader, out var names))
        {
            return DescribeOtherNode(agent, Uri.UnescapeDataString(names.First()));
        }

        return new AgentUnreachableException($"{agent.Address} answers {method} with {(int)answer.StatusCode}");
    }

    private static AgentUnreachableException DescribeOtherNode(AgentEndpoint agent, string other) =>
        new($"the agent at {agent.Address} belongs to another node, {other}: correct the addresses in the Nodes' status");

    private static async Task<byte[]> ReadAsync(HttpResponseMessage answer, string what, CancellationToken cancellationToken)
    {
        if (answer.Content.Headers.ContentLength is not (>= 0 and <= AgentMethods.MaxReply and var length))
        {
            throw new AgentUnreachableException($"{what}: the response has no length, or exceeds {AgentMethods.MaxReply} bytes");
        }

        var body = new byte[length];
        await using var stream = await answer.Content.ReadAsStreamAsync(cancellationToken);
        await stream.ReadExactlyAsync(body, cancellationToken);
        return body;
    }
}
