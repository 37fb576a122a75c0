using System.Security.Cryptography;
using Peili.Containerd.Cri;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Sends a pull's request in containerd's place, on pooled connections. It never reports an outage: only containerd's probe does.
/// Where that probe has succeeded and this request has not, the request is suspended. Thread-safe.
/// </summary>
internal sealed partial class DirectRequests(
    AgentOptions options,
    RegistryConnections connections,
    HostStates hosts,
    NodeResolver resolver,
    ReadClientSettings readClient,
    TimeProvider time,
    ILogger<DirectRequests> logger)
{
    /// <summary>The file with a registry's account on Bottlerocket, beside its hosts.toml.</summary>
    private const string AccountFile = "credentials.toml";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMinutes(1);

    /// <summary>Returns true if the agent sends this request itself.</summary>
    public bool IsPossible(HostRequest request) => options.Upstream.UsesPullCredentials && FindObstacle(request) is null;

    /// <summary>Returns false if containerd is known to have no account, header or client certificate for a host.</summary>
    public bool MayAddCredentials(HostRequest request) => !request.Host.CanProveAccess
        || readClient().Headers.Count > 0
        || !Uri.TryCreate(request.Host.AsSecured().Url, UriKind.Absolute, out var url)
        || HasAccount(url) != false;

    /// <inheritdoc cref="RegistryConnections.SinceProgress"/>
    public TimeSpan? SinceProgress(HostRequest request) => connections.SinceProgress(request);

    /// <summary>Sends a request that <see cref="IsPossible"/>.</summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<DirectResult> AskAsync(HostRequest request, CancellationToken cancellationToken)
    {
        var url = new Uri(request.Host.AsSecured().UrlOf(request.Path, request.Registry));
        RegistryConnection? connection = null;
        try
        {
            var state = hosts.Of(request.Host);
            if (!await resolver.IsCurrentAsync(url.IdnHost).WaitAsync(cancellationToken))
            {
                state.ProbedBecause = ProbeReason.ResolverReplaced;
                return new DirectResult(null, ProbeReason.ResolverReplaced);
            }

            if (state.ProbedBecause == ProbeReason.ResolverReplaced)
            {
                state.ProbedBecause = null;
            }

            connection = connections.Get(request);
            var exchange = new RegistryExchange(connection, request, url);
            var answer = await exchange.RunAsync(cancellationToken);
            if (FindDoubt(request, url, exchange, answer) is not { } doubt)
            {
                state.ResetPassingErrors();
                return new DirectResult(answer);
            }

            LogUnsettled(answer.Message);
            return new DirectResult(null, doubt) { Doubted = answer.Outcome };
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or UnauthorizedAccessException
            or CryptographicException or InvalidOperationException or FormatException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var message = $"{request.Host.Url}: {exception.GetBaseException().Message}";
            LogUnsettled(message);
            var isUntrusted = exception is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                && connection?.SawUnknownCa == true;
            return new DirectResult(null, isUntrusted ? ProbeReason.UnknownAuthority : ProbeReason.Unreachable);
        }
    }

    /// <summary>Records the answer of a probe that followed a request which settled nothing.</summary>
    public void RecordProbe(HostRequest request, DirectResult own, HostAnswer answer)
    {
        // A mirror that rejects the agent and containerd alike would otherwise cost each pull both requests.
        var hasWorked = answer.Outcome == HostOutcome.Found || (!answer.IsOutage && !request.IsLastHost);
        var wasSent = own.Reason != ProbeReason.ResolverReplaced;
        if (!hasWorked || !wasSent || request is not { Path.Kind: ContentKind.Manifest, Purpose: ProbePurpose.Resolution })
        {
            return;
        }

        // One missing image, and one 429 or 503, say nothing about the next pull.
        var state = hosts.Of(request.Host);
        var isMissingForBoth = own.Doubted == HostOutcome.Missing && answer.Outcome == HostOutcome.Missing;
        var isFirstError = own.Doubted is HostOutcome.RateLimited or HostOutcome.ServerError && state.CountPassingError() == 1;
        if (!isMissingForBoth && !isFirstError)
        {
            var credentials = own.DependsOnCredentials ? request.Credentials.Fingerprint : (Guid?)null;
            state.Suspend(new Suspension(own.Reason, credentials, request.Path, time.GetTimestamp()));
        }
    }

    /// <summary>Records that a request is not sent. A suspended one is tried again now and then, while no pull waits for it.</summary>
    public void RecordSkip(HostRequest request)
    {
        if (!options.Upstream.UsesPullCredentials || !request.NeedsDescriptor || FindObstacle(request) is not { } reason
            || reason == ProbeReason.PullFailed)
        {
            return;
        }

        var state = hosts.Of(request.Host);
        state.ProbedBecause = reason;
        if (state.FindSuspension(request.Credentials.Fingerprint) is { } suspension
            && time.GetElapsedTime(suspension.TriedAt) >= s_retryInterval)
        {
            suspension.TriedAt = time.GetTimestamp();

            // Other credentials may have no right to the image that caused the suspension.
            var path = suspension.Credentials is null ? request.Path : suspension.Path;
            RetryAsync(request with { Path = path, NeedsDescriptor = false, Logins = null }, suspension).Detach("registry probes");
        }
    }

    /// <summary>Returns the reason why containerd might get another answer; null if it would get the same.</summary>
    private ProbeReason? FindDoubt(HostRequest request, Uri url, RegistryExchange exchange, HostAnswer answer)
    {
        if (exchange.IsLoginIncomplete)
        {
            return ProbeReason.Login;
        }

        if (answer is { Outcome: HostOutcome.Found, MayBePage: false } || (request.Path is null && !answer.IsOutage))
        {
            return null;
        }

        // A report begins no outage, and containerd would only repeat it to a host that is overloaded.
        if (request.Purpose == ProbePurpose.Report && answer.Outcome is HostOutcome.RateLimited or HostOutcome.ServerError)
        {
            return null;
        }

        // Without an account of its own, containerd has the same anonymous token, and gets the same 404.
        var isMissingForAll = answer.Outcome == HostOutcome.Missing && HasAccount(url) == false;
        if (exchange.WasChallenged && request.Credentials == PullCredentials.None && !isMissingForAll)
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

        // A virtual repository may resolve a tag differently for each account.
        if (readClient().HasCredentialHeaders || (request.Credentials == PullCredentials.None && HasAccount(url) == true))
        {
            return ProbeReason.NodeCredentials;
        }

        var state = hosts.Of(host);
        return state.NeedsProbe ? ProbeReason.PullFailed : state.FindSuspension(request.Credentials.Fingerprint)?.Reason;
    }

    /// <summary>Returns whether containerd has an account of its own for a host; null if that is unknown.</summary>
    private bool? HasAccount(Uri url) =>
        options.HostsDirectory is { } directory && File.Exists(Path.Combine(directory, url.Authority, AccountFile))
            ? true
            : readClient().HasAccount(url);

    private async Task RetryAsync(HostRequest request, Suspension suspension)
    {
        using var deadline = new CancellationTokenSource(UpstreamOptions.MaxSilenceTimeout, time);
        try
        {
            var result = await AskAsync(request, deadline.Token);
            var isReachedAgain = suspension.Credentials is null && result.DependsOnCredentials;
            if (result.Answer is not null || isReachedAgain)
            {
                hosts.Of(request.Host).Resume(suspension);
            }
        }
        catch (OperationCanceledException)
        {
            var message = $"{request.Host.Url}: no answer in time";
            LogUnsettled(message);
        }
    }

    [LoggerMessage(EventId = 506, Level = LogLevel.Debug, Message = "The agent's own request settles nothing: {Reason}")]
    private partial void LogUnsettled(string reason);
}
