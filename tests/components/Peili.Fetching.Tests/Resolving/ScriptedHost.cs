using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Upstream;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>A registry on virtual time, with Docker's token authentication. Only repositories below private/ need a password.</summary>
internal sealed class ScriptedHost(string url, VirtualClock clock)
{
    public static readonly PullCredentials Owner = PullCredentials.Of("owner", "right");

    private int _failedLogins;

    public Uri Url { get; } = new(url);

    /// <summary>The token service. Defaults to the host itself.</summary>
    public string Realm { get; set; } = $"{url}/token";

    public TimeSpan RoundTrip { get; set; } = TimeSpan.FromMilliseconds(25);

    /// <summary>The digest of every tag; null if the host has no images.</summary>
    public Digest? Manifest { get; set; } = DigestOf(1);

    public string Password { get; set; } = Owner.Secret;

    /// <summary>The number of wrong passwords after which the token service answers them with 429.</summary>
    public int MaxFailedLogins { get; set; } = int.MaxValue;

    /// <summary>The status of every request with the owner's token; null for the normal answer.</summary>
    public int? Failure { get; set; }

    /// <summary>The status of every request with an anonymous token; null for the normal answer.</summary>
    public int? AnonymousFailure { get; set; }

    /// <summary>The status of the agent's next request for a manifest that has a token; null for the normal answer.</summary>
    public int? NextFailure { get; set; }

    /// <summary>The headers of the agent's last request.</summary>
    public string LastHeaders { get; private set; } = "";

    /// <summary>Another host that gets all requests by a redirect.</summary>
    public string? RedirectsTo { get; set; }

    public bool RefusesAll { get; set; }

    /// <summary>True if the agent gets a web page with status 403 for every request.</summary>
    public bool IsFilteredForAgent { get; set; }

    /// <summary>containerd gets 403 for the paths that begin with this; null for none.</summary>
    public string? ForbiddenPaths { get; set; }

    public bool OmitsDigest { get; set; }

    /// <summary>True if probes lack a credential of real pulls, such as a header of hosts.toml.</summary>
    public bool HasTentativeProbes { get; set; }

    public Reachability ForAgent { get; set; }

    public Reachability ForContainerd { get; set; }

    /// <summary>The agent's requests: method, URL, and whether the password was in it.</summary>
    public List<(string Method, Uri Url, bool HasPassword)> Requests { get; } = [];

    public static Digest DigestOf(byte number) => Digest.Of(Enumerable.Repeat(number, Digest.ByteLength).ToArray());

    public void Set(Reachability reachability)
    {
        ForAgent = reachability;
        ForContainerd = reachability;
    }

    /// <summary>Answers a request of the agent.</summary>
    public async Task<HttpResponseMessage> AnswerAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!await TravelAsync(ForAgent, cancellationToken))
        {
            var error = ForAgent == Reachability.BadHandshake ? HttpRequestError.SecureConnectionError : HttpRequestError.ConnectionError;
            throw new HttpRequestException(error, "The connection failed");
        }

        var password = await ReadPasswordAsync(request, cancellationToken);
        Requests.Add((request.Method.Method, request.RequestUri!, password is not null));
        if (IsFilteredForAgent)
        {
            return new HttpResponseMessage(HttpStatusCode.Forbidden) { Content = new StringContent("", Encoding.UTF8, "text/html") };
        }

        if (request.RequestUri!.AbsolutePath == "/token")
        {
            var token = password is null ? "anybody" : "owner";
            return new HttpResponseMessage((HttpStatusCode)LogIn(password)) { Content = new StringContent($$"""{"token":"{{token}}"}""") };
        }

        if (RedirectsTo is not null)
        {
            var location = new Uri(RedirectsTo + request.RequestUri.AbsolutePath);
            return new HttpResponseMessage(HttpStatusCode.Found) { Headers = { Location = location } };
        }

        LastHeaders = request.Headers.ToString();
        var bearer = request.Headers.Authorization?.Parameter;
        if (bearer is not null && NextFailure is { } failure)
        {
            NextFailure = null;
            return Respond(failure, request.Method);
        }

        return Respond(bearer is null ? 401 : StatusOf(request.RequestUri.AbsolutePath, isOwner: bearer == "owner"), request.Method);
    }

    /// <summary>Returns what containerd's probe learns.</summary>
    public async Task<HostAnswer> ProbeAsync(string path, PullCredentials credentials, CancellationToken cancellationToken)
    {
        if (!await TravelAsync(ForContainerd, cancellationToken))
        {
            return new HostAnswer(HostOutcome.Unreachable, $"{Url}: connection refused");
        }

        if (ForbiddenPaths is not null && path.StartsWith(ForbiddenPaths, StringComparison.Ordinal))
        {
            return HostAnswer.OfStatus(403, $"{Url}: 403") with { MayBePage = true };
        }

        // A new connection, and a login.
        await clock.DelayAsync(6 * RoundTrip, cancellationToken);
        var login = LogIn(credentials.HasSecret ? credentials.Secret : null);
        var status = login == 200 ? StatusOf(path, credentials.HasSecret) : login;
        return HostAnswer.OfStatus(status, $"{Url}: {status}") with
        {
            IsProof = status == 200,
            IsFromLogin = login != 200,
            IsTentative = HasTentativeProbes,
        };
    }

    private static async Task<string?> ReadPasswordAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Headers.Authorization is { Scheme: "Basic", Parameter: { } basic })
        {
            return Encoding.UTF8.GetString(Convert.FromBase64String(basic)).Split(':')[1];
        }

        var form = request.Content is null ? string.Empty : await request.Content.ReadAsStringAsync(cancellationToken);
        return form.Split('&').Select(field => field.Split('=')).FirstOrDefault(field => field[0] == "password")?[1];
    }

    private async Task<bool> TravelAsync(Reachability reachability, CancellationToken cancellationToken)
    {
        await clock.DelayAsync(reachability == Reachability.Dropped ? TimeSpan.FromDays(365) : RoundTrip, cancellationToken);
        return reachability == Reachability.Open;
    }

    private int LogIn(string? password)
    {
        if (password is null || password == Password)
        {
            return 200;
        }

        return ++_failedLogins > MaxFailedLogins ? 429 : 401;
    }

    private int StatusOf(string path, bool isOwner)
    {
        if (RefusesAll || (path.Contains("/private/", StringComparison.Ordinal) && !isOwner))
        {
            return 401;
        }

        return (isOwner ? Failure : AnonymousFailure) ?? (Manifest is null && path != "/v2/" ? 404 : 200);
    }

    private HttpResponseMessage Respond(int status, HttpMethod method)
    {
        byte[] body = method == HttpMethod.Get ? [1, 2, 3] : [];
        var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new ByteArrayContent(body) };
        if (status == 401)
        {
            response.Headers.WwwAuthenticate.Add(new AuthenticationHeaderValue("Bearer", $"realm=\"{Realm}\""));
        }
        else if (status == 200)
        {
            response.Content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypes.OciIndex);
            response.Content.Headers.ContentLength = 3;
            response.Headers.Add("Docker-Content-Digest", OmitsDigest ? [] : new[] { $"{Manifest}" });
        }

        return response;
    }
}
