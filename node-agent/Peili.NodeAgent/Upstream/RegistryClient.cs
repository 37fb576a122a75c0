using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Security.Cryptography;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Protocol;
using RegistryHost = Peili.Containerd.Hosts.RegistryHost;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// The agent's own HEAD request to an upstream host, as containerd sends it for a pod with the same credentials: with the
/// certificates and headers of hosts.toml, through containerd's proxies, following redirects and fetching a token.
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
            connection = new RegistryConnection(settings, proxy);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return (new HostAnswer(HostOutcome.TlsFailure, $"{url}: {exception.Message}"), true);
        }

        using (connection)
        {
            try
            {
                var (answer, from) = await FollowAsync(connection, new Uri(url), request.Credentials, mayIssueTokens, cancellationToken);

                // A CDN may reject the HEAD request for a blob with a page, and serve the GET.
                var isPage = answer.MayBePage && request.Path?.Kind == ContentKind.Manifest
                    && (answer.Outcome == HostOutcome.Found || await IsFilteredAsync(connection, from, cancellationToken));
                return (isPage ? answer with { Outcome = HostOutcome.NotARegistry, Message = $"{answer.Message}, a page" } : answer, false);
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

    /// <summary>Returns the last response, and the URL that it came from.</summary>
    private static async Task<(HostAnswer Answer, Uri From)> FollowAsync(
        RegistryConnection connection,
        Uri url,
        PullCredentials credentials,
        Func<Uri, Uri, bool> mayIssueTokens,
        CancellationToken cancellationToken)
    {
        var first = url;
        AuthenticationHeaderValue? authorization = null;
        var tokenHost = url.Authority;
        for (var count = 0; count < MaxRequests; count++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Head, url);

            // Without the types, registries report that they lack what they would have to convert.
            request.Headers.TryAddWithoutValidation("Accept", [.. MediaTypes.All, "*/*"]);
            connection.AddHeaders(request, url.Authority == first.Authority, token: null);
            if (authorization is not null && url.Authority == tokenHost)
            {
                request.Headers.Authorization = authorization;
            }

            using var response = await connection.SendAsync(request, cancellationToken);
            if ((int)response.StatusCode is >= 300 and < 400 && response.Headers.Location is { } location
                && RegistryTrust.MayRedirect(url, new Uri(url, location)))
            {
                url = new Uri(url, location);
                continue;
            }

            if (response.StatusCode != HttpStatusCode.Unauthorized || authorization is not null)
            {
                return (Read(url, response), url);
            }

            // A host that a redirect has led to gets no credentials.
            var presented = url.Authority == first.Authority ? credentials : PullCredentials.Anonymous;
            var challenge = BearerChallenge.Find(response.Headers.WwwAuthenticate);
            tokenHost = url.Authority;
            if (challenge is null && presented.UserName.Length > 0)
            {
                authorization = new AuthenticationHeaderValue("Basic", presented.ToBasic());
                continue;
            }

            if (challenge is null || !mayIssueTokens(url, challenge.Realm))
            {
                return (Read(url, response), url);
            }

            using var issued = await connection.RequestTokenAsync(challenge, presented, cancellationToken);
            var token = issued.IsSuccessStatusCode ? await RegistryConnection.ReadTokenAsync(issued, cancellationToken) : null;
            if (token is null)
            {
                // Without a token the registry's 401 stands, unless the token server has failed.
                var failure = Read(challenge.Realm, issued);
                var isPage = failure.MayBePage && IsHtml(issued.Content.Headers.ContentType?.MediaType);
                return failure.IsOutage || (isPage && failure.Outcome == HostOutcome.Found)
                    ? (failure, challenge.Realm)
                    : (Read(url, response) with { MayBePage = isPage }, challenge.Realm);
            }

            authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        return (new HostAnswer(HostOutcome.NotARegistry, $"{first} redirects without end") { Status = 307 }, url);
    }

    private static HostAnswer Read(Uri url, HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        var answer = HostAnswer.OfStatus(status, Describe(url, status));
        var type = response.Content.Headers.ContentType?.MediaType;
        if (response.IsSuccessStatusCode && response.Headers.TryGetValues("Docker-Content-Digest", out var values)
            && Digest.TryParse(values.First(), out var digest))
        {
            return answer with { Digest = digest, IsProof = true };
        }

        var isText = response.IsSuccessStatusCode && type?.StartsWith("text/", StringComparison.OrdinalIgnoreCase) == true;
        return answer with { MayBePage = isText || (IsHtml(type) && status is 403 or 404) };
    }

    /// <summary>A proxy in front of a registry may refuse one image with a page. A filter rejects the base of the API too.</summary>
    private static async Task<bool> IsFilteredAsync(RegistryConnection connection, Uri from, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, new Uri(from, "/v2/"));
        using var response = await connection.SendAsync(request, cancellationToken);
        return Read(from, response) is { MayBePage: true, Outcome: not HostOutcome.Found };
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
