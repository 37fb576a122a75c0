using System.Globalization;
using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using Peili.Containerd;
using RegistryHost = Peili.Containerd.Hosts.RegistryHost;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// The agent's own HEAD request to an upstream host, as containerd sends it for a pod without a pull secret: with the certificates and
/// headers of hosts.toml, through containerd's proxies, following redirects and fetching a token.
/// </summary>
/// <remarks>Not for the data path: each request has its own connections.</remarks>
/// <param name="proxy">containerd's proxies; null for none.</param>
internal sealed class RegistryClient(ContainerdProxy? proxy = null)
{
    private const int MaxRequests = 6;

    /// <summary>Returns true for the media type of a web page.</summary>
    public static bool IsHtml(string? mediaType) => mediaType?.Contains("html", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Sends a request whose answer is used, so the host's certificate must be trusted.</summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<HostAnswer> AskAsync(HostRequest request, CancellationToken cancellationToken) =>
        (await TryAskAsync(request, isVerified: true, cancellationToken)).Answer;

    /// <summary>
    /// Sends a request that only shows whether the host works. containerd may trust a CA that the agent cannot read, so an unknown CA is
    /// no outage. Such a host is asked again without verification, and without any headers or client certificates.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    public async Task<HostAnswer> ProbeAsync(HostRequest request, CancellationToken cancellationToken)
    {
        var (answer, isUntrusted) = await TryAskAsync(request, isVerified: true, cancellationToken);
        return isUntrusted ? (await TryAskAsync(request, isVerified: false, cancellationToken)).Answer : answer;
    }

    private async Task<(HostAnswer Answer, bool IsUntrusted)> TryAskAsync(
        HostRequest request, bool isVerified, CancellationToken cancellationToken)
    {
        var url = request.Host.UrlOf(request.Path, request.Registry);
        RegistryConnection connection;
        try
        {
            connection = new RegistryConnection(isVerified ? request.Host.Settings : new RegistryHost(url) { SkipVerify = true }, proxy);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return (new HostAnswer(HostOutcome.TlsFailure, $"{url}: {exception.Message}"), true);
        }

        using (connection)
        {
            try
            {
                var answer = await FollowAsync(connection, new Uri(url), cancellationToken);
                var needsCheck = request.Path is not null && answer.MayBePage;
                return (needsCheck ? await CheckPageAsync(connection, request, answer, cancellationToken) : answer, false);
            }
            catch (UriFormatException exception)
            {
                // Not an outage: containerd reports what is wrong with the URL.
                return (new HostAnswer(HostOutcome.Refused, $"{url}: {exception.Message}"), false);
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException or InvalidOperationException)
            {
                return (new HostAnswer(OutcomeOf(exception), $"{url}: {exception.GetBaseException().Message}"), connection.SawUnknownCa);
            }
        }
    }

    private static async Task<HostAnswer> FollowAsync(RegistryConnection connection, Uri url, CancellationToken cancellationToken)
    {
        var (first, token) = (url, (string?)null);
        var tokenHost = url.Authority;
        for (var count = 0; count < MaxRequests; count++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Head, url);

            // Without the types, registries report that they lack what they would have to convert.
            request.Headers.TryAddWithoutValidation("Accept", [.. MediaTypes.All, "*/*"]);
            connection.AddHeaders(request, url.Authority == first.Authority, url.Authority == tokenHost ? token : null);
            using var response = await connection.SendAsync(request, cancellationToken);
            if ((int)response.StatusCode is >= 300 and < 400 && response.Headers.Location is { } location
                && RegistryTrust.MayRedirect(url, new Uri(url, location)))
            {
                url = new Uri(url, location);
                continue;
            }

            if (response.StatusCode != HttpStatusCode.Unauthorized || token is not null
                || BearerChallenge.Find(response.Headers.WwwAuthenticate) is not { } challenge
                || !RegistryTrust.MayIssueTokens(url, challenge.Realm))
            {
                return Read(url, response);
            }

            (token, var status) = await connection.ReadTokenAsync(challenge, cancellationToken);
            if (token is null)
            {
                return HostAnswer.OfStatus(status, Describe(challenge.Realm, status)) is { IsOutage: true } outage
                    ? outage
                    : Read(url, response);
            }

            tokenHost = url.Authority;
        }

        return new HostAnswer(HostOutcome.NotARegistry, $"{first} redirects without end") { Status = 307 };
    }

    private static HostAnswer Read(Uri url, HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        var answer = HostAnswer.OfStatus(status, Describe(url, status));
        var type = response.Content.Headers.ContentType?.MediaType;
        if (response.IsSuccessStatusCode && response.Headers.TryGetValues("Docker-Content-Digest", out var values)
            && Digest.TryParse(values.First(), out var digest))
        {
            return answer with { Digest = digest };
        }

        var isText = response.IsSuccessStatusCode && type?.StartsWith("text/", StringComparison.OrdinalIgnoreCase) == true;
        return answer with { MayBePage = isText || (IsHtml(type) && status is 403 or 404) };
    }

    /// <summary>
    /// A proxy in front of a registry may refuse one image with a page. A filter answers the base of the API with one too.
    /// </summary>
    private static async Task<HostAnswer> CheckPageAsync(
        RegistryConnection connection, HostRequest request, HostAnswer answer, CancellationToken cancellationToken)
    {
        var isPage = answer.Outcome == HostOutcome.Found
            || (await FollowAsync(connection, new Uri(request.Host.UrlOf(null, request.Registry)), cancellationToken))
                is { MayBePage: true, Outcome: not HostOutcome.Found };
        return isPage ? answer with { Outcome = HostOutcome.NotARegistry, Message = $"{answer.Message}, a web page" } : answer;
    }

    private static HostOutcome OutcomeOf(Exception exception)
    {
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

    private static string Describe(Uri url, int status) =>
        string.Create(CultureInfo.InvariantCulture, $"{url.GetLeftPart(UriPartial.Path)} answered {status}");
}
