using System.Security.Authentication;
using System.Security.Cryptography;
using Peili.NodeAgent.Common.Protocol;
using RegistryHost = Peili.Containerd.Hosts.RegistryHost;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// The agent's request where containerd cannot ask: for other clients, without a CRI, and for what a probe leaves open. Each request has
/// its own connections. <see cref="DirectRequests"/> has the request of an ordinary pull.
/// </summary>
internal sealed class RegistryClient(RegistryHandlerFactory createHandler, ReadClientSettings readClient, TimeProvider time)
{
    /// <summary>Returns true for the media type of a web page.</summary>
    public static bool IsHtml(string? mediaType) => mediaType?.Contains("html", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Sends a request whose answer is used, so the host's certificate must be trusted.</summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<HostAnswer> AskAsync(HostRequest request, CancellationToken cancellationToken) =>
        (await TryAskAsync(request, request.Host.Settings, RegistryTrust.MayIssueTokens, cancellationToken)).Answer;

    /// <summary>
    /// Sends a request that only shows whether the host works. containerd may trust a CA that the agent cannot read, so an unknown CA is
    /// no outage. Such a host is asked again without verification, and without credentials, headers or client certificates.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<HostAnswer> ProbeAsync(HostRequest request, CancellationToken cancellationToken)
    {
        // A probe gets its token in any domain, as containerd does for the same request.
        var (answer, isUntrusted) = await TryAskAsync(request, request.Host.Settings, RegistryTrust.MayRedirect, cancellationToken);
        if (!isUntrusted)
        {
            return answer;
        }

        var settings = new RegistryHost(request.Host.Url) { SkipVerify = true };
        var (unverified, _) = await TryAskAsync(request.Anonymous, settings, RegistryTrust.MayRedirect, cancellationToken);
        return unverified with { IsTentative = true, IsProof = false };
    }

    private async Task<(HostAnswer Answer, bool IsUntrusted)> TryAskAsync(
        HostRequest request, RegistryHost settings, Func<Uri, Uri, bool> mayIssueTokens, CancellationToken cancellationToken)
    {
        var url = request.Host.UrlOf(request.Path, request.Registry);
        RegistryConnection connection;
        try
        {
            connection = new RegistryConnection(settings, createHandler, readClient, time) { NamesContainerdFirst = true };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return (new HostAnswer(HostOutcome.TlsFailure, $"{url}: {exception.Message}"), true);
        }

        using (connection)
        {
            try
            {
                return (await ExchangeAsync(connection, request, new Uri(url), mayIssueTokens, cancellationToken), false);
            }
            catch (UriFormatException exception)
            {
                // Not an outage: containerd reports what is wrong with the URL.
                return (new HostAnswer(HostOutcome.Refused, $"{url}: {exception.Message}"), false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return (new HostAnswer(HostOutcome.Timeout, $"{url}: the connection timed out"), false);
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException or InvalidOperationException)
            {
                return (new HostAnswer(OutcomeOf(exception), $"{url}: {exception.GetBaseException().Message}"), connection.SawUnknownCa);
            }
        }
    }

    private static async Task<HostAnswer> ExchangeAsync(
        RegistryConnection connection, HostRequest request, Uri url, Func<Uri, Uri, bool> mayIssueTokens,
        CancellationToken cancellationToken)
    {
        // The agent's way to the host may not be containerd's, so this answer replaces none of containerd's requests.
        var exchange = new RegistryExchange(connection, request with { NeedsDescriptor = false, Logins = null }, url)
        {
            MayIssueTokens = mayIssueTokens,
            FallsBackToAnonymous = true,
        };
        var answer = await exchange.RunAsync(cancellationToken);

        // A CDN may reject the HEAD request for a blob with a page, and serve the GET.
        if (answer.MayBePage && request.Path?.Kind == ContentKind.Manifest
            && (answer.Outcome == HostOutcome.Found || await IsFilteredAsync(connection, exchange.LastUrl, cancellationToken)))
        {
            return answer with { Outcome = HostOutcome.NotARegistry, Message = $"{answer.Message}, a page" };
        }

        var hasWithheldHeaders = request.Host.HasCredentials && !connection.MayCarrySecrets(url);
        return answer with { IsTentative = exchange.IsLoginIncomplete || hasWithheldHeaders };
    }

    /// <summary>A proxy in front of a registry may refuse one image with a page. A filter rejects the base of the API too.</summary>
    private static async Task<bool> IsFilteredAsync(RegistryConnection connection, Uri from, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, new Uri(from, "/v2/"));
        using var response = await connection.SendAsync(request, cancellationToken);
        return RegistryExchange.Classify(from, response) is { MayBePage: true, Outcome: not HostOutcome.Found };
    }

    private static HostOutcome OutcomeOf(Exception exception)
    {
        if (LocalShortage.HasCaused(exception) || LocalShortage.Find() is not null)
        {
            return HostOutcome.Refused;
        }

        // A server that wants a client certificate sends an alert, with TLS 1.3 after the handshake. containerd may have the certificate.
        var cause = exception.GetBaseException();
        if (cause is CryptographicException && cause.Message.Contains(" alert ", StringComparison.Ordinal)
            && (cause.Message.Contains("certificate", StringComparison.Ordinal)
                || cause.Message.Contains("handshake failure", StringComparison.Ordinal)))
        {
            return HostOutcome.Refused;
        }

        return exception is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            || cause is AuthenticationException
            ? HostOutcome.TlsFailure
            : HostOutcome.Unreachable;
    }
}
