using System.Security.Cryptography;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// Sends a pull's request in containerd's place, on pooled connections. It never reports an outage: only containerd's probe does.
/// Where that probe has succeeded and this request has not, the request is suspended. Thread-safe.
/// </summary>
internal sealed partial class DirectRequests(
    AgentOptions options, RegistryConnections connections, TimeProvider time, ILogger<DirectRequests> logger) : IDisposable
{
    private const int MaxEntries = 256;

    /// <summary>A suspension also ends after this time, because the image of its retries may be gone.</summary>
    private static readonly TimeSpan s_maxSuspension = TimeSpan.FromHours(6);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMinutes(1);

    /// <summary>By host and credentials. A host that the agent cannot reach is suspended for all credentials.</summary>
    private readonly ExpiringMap<(string Host, Guid? Credentials), Suspension> _suspensions = new(MaxEntries, s_maxSuspension, time);

    private readonly ExpiringMap<string, ProbeReason> _probedHosts = new(MaxEntries, s_maxSuspension, time);

    /// <summary>The hosts that containerd has had to probe for recent pulls.</summary>
    public IReadOnlyList<KeyValuePair<string, ProbeReason>> ProbedHosts => _probedHosts.ToList();

    /// <summary>Returns true if the agent sends this request itself.</summary>
    public bool IsPossible(HostRequest request) => options.Upstream.UsesPullCredentials && FindObstacle(request) is null;

    /// <inheritdoc cref="RegistryConnections.SinceProgress"/>
    public TimeSpan? SinceProgress(HostRequest request) => connections.SinceProgress(request);

    /// <summary>Sends a request that <see cref="IsPossible"/>.</summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<DirectResult> AskAsync(HostRequest request, CancellationToken cancellationToken)
    {
        var url = new Uri(request.Host.AsSecured().UrlOf(request.Path, request.Registry));
        try
        {
            var exchange = new RegistryExchange(connections.Get(request), request, url);
            var answer = await exchange.RunAsync(cancellationToken);
            if (FindDoubt(request, url, exchange, answer) is not { } doubt)
            {
                return new DirectResult(answer);
            }

            LogUnsettled(answer.Message);
            return new DirectResult(null, doubt);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or UnauthorizedAccessException
            or CryptographicException or InvalidOperationException or FormatException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var message = $"{request.Host.Url}: {exception.GetBaseException().Message}";
            LogUnsettled(message);
            return new DirectResult(null);
        }
    }

    /// <summary>Records the answer of a probe that followed a request which settled nothing.</summary>
    public void RecordProbe(HostRequest request, ProbeReason reason, HostAnswer answer)
    {
        // A mirror that rejects the agent and containerd alike would otherwise cost each pull both requests.
        var hasWorked = answer.Outcome == HostOutcome.Found || (!answer.IsOutage && !request.IsLastHost);
        if (hasWorked && request is { Path.Kind: ContentKind.Manifest, Purpose: ProbePurpose.Resolution })
        {
            var credentials = reason == ProbeReason.Unreachable ? null : (Guid?)request.Credentials.Fingerprint;
            _suspensions.Set((request.Host.Url, credentials), new Suspension(reason, request.Path, time.GetTimestamp()));
            _probedHosts.Set(request.Host.Url, reason);
        }
    }

    /// <summary>Records that a request is not sent. A suspended one is tried again now and then, while no pull waits for it.</summary>
    public void RecordSkip(HostRequest request)
    {
        if (!options.Upstream.UsesPullCredentials || !request.NeedsDescriptor || FindObstacle(request) is not { } reason)
        {
            return;
        }

        _probedHosts.Set(request.Host.Url, reason);
        if (FindSuspension(request, out var key) is { } suspension && time.GetElapsedTime(suspension.TriedAt) >= s_retryInterval)
        {
            suspension.TriedAt = time.GetTimestamp();

            // Other credentials may have no right to the image that caused the suspension.
            var path = key.Credentials is null ? request.Path : suspension.Path;
            _ = RetryAsync(request with { Path = path, NeedsDescriptor = false, Logins = null }, key);
        }
    }

    public void Dispose()
    {
        _suspensions.Dispose();
        _probedHosts.Dispose();
    }

    /// <summary>Returns the reason why containerd might get another answer; null if it would get the same.</summary>
    private static ProbeReason? FindDoubt(HostRequest request, Uri url, RegistryExchange exchange, HostAnswer answer)
    {
        if (exchange.IsLoginIncomplete)
        {
            return ProbeReason.Login;
        }

        if (answer is { Outcome: HostOutcome.Found, MayBePage: false } || (request.Path is null && !answer.IsOutage))
        {
            return null;
        }

        if (exchange.WasChallenged && request.Credentials == PullCredentials.None)
        {
            return ProbeReason.NodeCredentials;
        }

        // A store behind a redirect refuses for reasons of its own.
        var isOfHost = answer.IsFromLogin || RegistryTrust.IsSameOrigin(url, exchange.LastUrl);
        var isRefusal = answer.Outcome == HostOutcome.Missing || (isOfHost && (answer.IsDenied || answer.IsBlockedByPolicy));
        return isRefusal && !answer.MayBePage ? null : ProbeReason.Unreachable;
    }

    private ProbeReason? FindObstacle(HostRequest request)
    {
        var host = request.Host;
        if (!host.IsCertain || !Uri.TryCreate(host.AsSecured().Url, UriKind.Absolute, out var url))
        {
            return ProbeReason.UnknownHosts;
        }

        if (host.Settings.Rewrites.Count > 0)
        {
            return ProbeReason.Rewrite;
        }

        // An address leads the agent and containerd to the same server.
        var isPlainAddress = url.Scheme == Uri.UriSchemeHttp && url.HostNameType != UriHostNameType.Dns && !host.HasCredentials;
        if (!isPlainAddress && !RegistryTrust.IsVerified(url, host.Settings))
        {
            return ProbeReason.Unverified;
        }

        return FindSuspension(request, out _)?.Reason;
    }

    private Suspension? FindSuspension(HostRequest request, out (string Host, Guid? Credentials) key)
    {
        key = (request.Host.Url, null);
        if (!_suspensions.TryGet(key, out var suspension))
        {
            key = (request.Host.Url, request.Credentials.Fingerprint);
            _suspensions.TryGet(key, out suspension);
        }

        return suspension;
    }

    private async Task RetryAsync(HostRequest request, (string Host, Guid? Credentials) key)
    {
        using var deadline = new CancellationTokenSource(UpstreamOptions.MaxSilenceTimeout, time);
        try
        {
            var result = await AskAsync(request, deadline.Token);
            var isReachedAgain = key.Credentials is null && result.Reason != ProbeReason.Unreachable;
            if (result.Answer is not null || isReachedAgain)
            {
                _suspensions.Remove(key);
                _probedHosts.Remove(key.Host);
            }
        }
        catch (OperationCanceledException)
        {
            var message = $"{key.Host}: no answer in time";
            LogUnsettled(message);
        }
    }

    [LoggerMessage(EventId = 506, Level = LogLevel.Debug, Message = "The agent's own request settles nothing: {Reason}")]
    private partial void LogUnsettled(string reason);

    /// <summary>The reason of a suspension, the request that caused it, and the time of the last attempt.</summary>
    private sealed class Suspension(ProbeReason reason, RegistryPath path, long triedAt)
    {
        public ProbeReason Reason => reason;

        public RegistryPath Path => path;

        public long TriedAt { get; set; } = triedAt;
    }
}
