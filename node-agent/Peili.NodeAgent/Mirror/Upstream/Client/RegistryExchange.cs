using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Microsoft.AspNetCore.WebUtilities;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// One request to a host as containerd sends it, with its redirects and its login. A password goes only to that host and to the token
/// service that it names, and only over verified TLS.
/// </summary>
/// <param name="connection">The host's connections.</param>
/// <param name="request">The request.</param>
/// <param name="first">Its URL.</param>
internal sealed class RegistryExchange(RegistryConnection connection, HostRequest request, Uri first)
{
    private const int MaxRequests = 12;

    private readonly LoginSession _logins = request.Logins ?? new LoginSession();
    private readonly HashSet<(string Origin, bool IsBearer)> _metChallenges = [];
    private bool _hasSentSecret;
    private Uri? _lastUrl;

    /// <summary>Decides whether a token is fetched from the second URL for the first. containerd fetches it in any domain.</summary>
    public Func<Uri, Uri, bool> MayIssueTokens { get; init; } = RegistryTrust.MayRedirect;

    /// <summary>True to log in without the pull's secret where that must not be sent.</summary>
    public bool FallsBackToAnonymous { get; init; }

    /// <summary>The URL of the last response.</summary>
    public Uri LastUrl => _lastUrl ?? first;

    /// <summary>True if a host has asked for a login.</summary>
    public bool WasChallenged { get; private set; }

    /// <summary>True if the login was not the one that containerd would make.</summary>
    public bool IsLoginIncomplete { get; private set; }

    /// <summary>
    /// Sends a GET for a report, and otherwise a HEAD. A GET follows that only if a pull needs the descriptor, and containerd would send
    /// one too.
    /// </summary>
    /// <exception cref="HttpRequestException">The host does not respond.</exception>
    public async Task<HostAnswer> RunAsync(CancellationToken cancellationToken)
    {
        var answer = await FollowAsync(request.Purpose == ProbePurpose.Report ? HttpMethod.Get : HttpMethod.Head, cancellationToken);
        var isIncomplete = answer is { Outcome: HostOutcome.Found, Descriptor: null, MayBePage: false } or { Status: 405 };
        if (isIncomplete && request.NeedsDescriptor)
        {
            answer = await FollowAsync(HttpMethod.Get, cancellationToken);
        }

        var hasEarlierLogin = request.Credentials.HasSecret && _logins.Find(request.Host, first) is not null;
        return answer with { IsAnonymous = !_hasSentSecret && !hasEarlierLogin };
    }

    /// <summary>Classifies a response by its status and its headers.</summary>
    public static HostAnswer Classify(Uri url, HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        var message = $"{url.GetLeftPart(UriPartial.Path)} answered {status} {ReasonPhrases.GetReasonPhrase(status)}".TrimEnd();
        var answer = HostAnswer.OfStatus(status, message);
        var type = response.Content.Headers.ContentType?.MediaType ?? string.Empty;
        if (!response.IsSuccessStatusCode)
        {
            return answer with { MayBePage = RegistryClient.IsHtml(type) && status is 403 or 404 };
        }

        if (response.Headers.TryGetValues("Docker-Content-Digest", out var values) && Digest.TryParse(values.First(), out var digest))
        {
            return answer with { Digest = digest, IsProof = true };
        }

        var isText = type.StartsWith("text/", StringComparison.OrdinalIgnoreCase);
        return answer with { IsProof = MediaTypes.IsManifest(type), MayBePage = isText };
    }

    private async Task<HostAnswer> FollowAsync(HttpMethod method, CancellationToken cancellationToken)
    {
        var url = first;
        for (var count = 0; count < MaxRequests; count++)
        {
            using var message = new HttpRequestMessage(method, url);
            message.Headers.TryAddWithoutValidation("Accept", PullBehavior.ResolutionAccept);
            connection.AddHeaders(message, RegistryTrust.IsSameOrigin(url, first), _logins.Find(request.Host, url));
            using var response = await connection.SendAsync(message, cancellationToken);
            _lastUrl = url;
            if ((int)response.StatusCode is >= 300 and < 400 && response.Headers.Location is { } location
                && RegistryTrust.MayRedirect(url, new Uri(url, location)))
            {
                url = new Uri(url, location);
            }
            else if (response.StatusCode != HttpStatusCode.Unauthorized)
            {
                return await ReadAsync(url, method, response, cancellationToken);
            }
            else if (await LogInAsync(url, response, cancellationToken) is { } refusal)
            {
                return refusal;
            }
        }

        return new HostAnswer(HostOutcome.NotARegistry, $"{first} redirects without end") { Status = 307 };
    }

    /// <summary>Adds the descriptor that containerd would take from the response.</summary>
    private async Task<HostAnswer> ReadAsync(Uri url, HttpMethod method, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var answer = Classify(url, response);
        var type = response.Content.Headers.ContentType?.MediaType;
        if (!answer.IsProof || !request.NeedsDescriptor || type is null || RegistryClient.IsHtml(type))
        {
            return answer;
        }

        var digest = request.Path?.Reference.Digest ?? answer.Digest;
        var size = response.Content.Headers.ContentLength;

        // The digest of a signed manifest is not the hash of its bytes.
        if (method == HttpMethod.Get && type != MediaTypes.DockerManifestV1Signed)
        {
            await response.Content.LoadIntoBufferAsync(PullBehavior.MaxManifestSize, cancellationToken);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            digest ??= Digest.Of(SHA256.HashData(body));
            size = body.Length;
        }

        return digest is { } known && size > 0
            ? answer with { Digest = known, Descriptor = new Descriptor(type, known, size.Value) }
            : answer;
    }

    /// <summary>Meets a challenge. Returns null if the request is to be repeated, and otherwise the answer that ends it.</summary>
    private async Task<HostAnswer?> LogInAsync(Uri url, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        WasChallenged = true;
        var refusal = Classify(url, response) with { IsFromLogin = true };
        var bearer = BearerChallenge.Find(response.Headers.WwwAuthenticate);

        // Harbor asks for the password itself if a token is not enough.
        if (!_metChallenges.Add((url.Authority, bearer is not null)))
        {
            return refusal;
        }

        var credentials = request.Credentials;
        var isSafe = RegistryTrust.IsSameOrigin(url, first) && connection.MayCarrySecrets(url)
            && connection.MayCarrySecrets(bearer?.Realm ?? url);
        if (credentials.HasSecret && !isSafe)
        {
            IsLoginIncomplete = true;
            if (!FallsBackToAnonymous)
            {
                return refusal;
            }

            credentials = PullCredentials.Anonymous;
        }

        if (bearer is not null)
        {
            return await FetchTokenAsync(url, bearer, credentials, refusal, cancellationToken);
        }

        var isBasic = response.Headers.WwwAuthenticate.Any(offer => offer.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase));
        IsLoginIncomplete |= !isBasic && response.Headers.Contains("WWW-Authenticate");
        if (!isBasic || credentials.UserName.Length == 0)
        {
            return refusal;
        }

        _hasSentSecret = true;
        _logins.Set(request.Host, url, new AuthenticationHeaderValue("Basic", credentials.ToBasic()));
        return null;
    }

    private async Task<HostAnswer?> FetchTokenAsync(
        Uri url, BearerChallenge challenge, PullCredentials credentials, HostAnswer refusal, CancellationToken cancellationToken)
    {
        if (!MayIssueTokens(url, challenge.Realm))
        {
            IsLoginIncomplete = true;
            return refusal;
        }

        _hasSentSecret |= credentials.HasSecret;
        var scoped = request.Path is { } path ? challenge.For(request.Host.RepositoryOf(path)) : challenge;
        using var response = await TokenRequest.SendAsync(connection, scoped, credentials, cancellationToken);
        if (await TokenRequest.ReadAsync(response, cancellationToken) is { } token)
        {
            _logins.Set(request.Host, url, token);
            return null;
        }

        _lastUrl = challenge.Realm;
        var failure = Classify(challenge.Realm, response) with { IsFromLogin = true };
        var isPage = failure.MayBePage && RegistryClient.IsHtml(response.Content.Headers.ContentType?.MediaType);
        if (failure.IsOutage || (isPage && failure.Outcome == HostOutcome.Found))
        {
            return failure;
        }

        // containerd 2 sends the headers of hosts.toml to the token service too.
        IsLoginIncomplete |= !failure.IsDenied || request.Host.Settings.Headers.Count > 0;
        return failure.IsDenied ? failure with { MayBePage = isPage } : refusal with { MayBePage = isPage };
    }
}
