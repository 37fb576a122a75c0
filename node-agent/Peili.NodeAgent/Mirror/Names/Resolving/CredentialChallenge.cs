using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Obtains the credentials of a pull from containerd, as a registry does: it answers 401, containerd posts them to <see cref="Path"/>,
/// and repeats its request with the token. The token is a random handle, because containerd may pass it on with a redirect.
/// </summary>
internal sealed class CredentialChallenge(AgentOptions options, TimeProvider time) : IDisposable
{
    /// <summary>The token endpoint. It needs no registry secret, which containerd 1 does not send there.</summary>
    public const string Path = "/peili/token";

    /// <summary>Of the form with the credentials, in bytes. The tokens of cloud registries have up to 4,000.</summary>
    public const int MaxFormLength = 32 * 1024;

    private const int MaxPulls = 256;
    private const string Scheme = "Bearer ";

    /// <summary>The token of a pull without credentials.</summary>
    private const string NoCredentials = "none";

    private readonly ExpiringMap<string, PullCredentials> _pulls = new(MaxPulls, Mirror.Upstream.Probes.ProbeTiming.CredentialsLifetime, time);

    /// <summary>Returns a request's credentials. If that is null, the challenge has been set as the response.</summary>
    public PullCredentials? ReadOrChallenge(HttpContext http)
    {
        if (!CanChallenge(http))
        {
            return PullCredentials.None;
        }

        var header = http.Request.Headers.Authorization.ToString();
        if (!header.StartsWith(Scheme, StringComparison.Ordinal))
        {
            Challenge(http, error: null);
            return null;
        }

        var token = header[Scheme.Length..];
        if (token == NoCredentials)
        {
            return PullCredentials.None;
        }

        if (_pulls.TryGet(token, out var credentials))
        {
            return credentials;
        }

        // containerd gets a new token after this error.
        Challenge(http, "invalid_token");
        return null;
    }

    /// <summary>Refuses a request that has met the challenge. containerd reports the reason as a registry's denial, and goes on.</summary>
    public static void Deny(HttpContext http, string reason) => Challenge(http, RegistryResponses.ToHeaderText(reason).Replace('"', '\''));

    /// <summary>Answers a request to <see cref="Path"/>.</summary>
    public async Task IssueAsync(HttpContext http)
    {
        if (!options.UsesGrants)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var token = NoCredentials;
        if (!HttpMethods.IsGet(http.Request.Method))
        {
            if (!ProtobufBody.IsPost(http, 1, MaxFormLength, out var length))
            {
                return;
            }

            if (await ProtobufBody.ReadAsync(http, length, time) is not { } form)
            {
                http.Response.StatusCode = StatusCodes.Status408RequestTimeout;
                return;
            }

            token = RandomNumberGenerator.GetHexString(32, lowercase: true);
            _pulls.Set(token, Parse(form));
        }

        var body = Encoding.ASCII.GetBytes($$"""{"token":"{{token}}","access_token":"{{token}}"}""");
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = body.Length;
        http.Response.Headers.Connection = "close";
        await http.Response.Body.WriteAsync(body, http.RequestAborted);
    }

    public void Dispose() => _pulls.Dispose();

    /// <summary>Reads OAuth's password grant, or its refresh token grant.</summary>
    private static PullCredentials Parse(byte[] form)
    {
        var fields = QueryHelpers.ParseQuery(Encoding.UTF8.GetString(form));
        return Field("grant_type") == "password"
            ? PullCredentials.Of(Field("username"), Field("password"))
            : PullCredentials.Of(string.Empty, Field("refresh_token"));

        string Field(string name) => fields.GetValueOrDefault(name).ToString();
    }

    private static void Challenge(HttpContext http, string? error)
    {
        var challenge = $"{Scheme}realm=\"{http.Request.Scheme}://{http.Request.Host}{Path}\",service=\"peili-agent\"";
        http.Response.StatusCode = StatusCodes.Status401Unauthorized;
        http.Response.ContentLength = 0;
        http.Response.Headers.WWWAuthenticate = error is null ? challenge : $"{challenge},error=\"{error}\"";

        // Go repeats a request on a reused connection if the agent aborts it.
        http.Response.Headers.Connection = "close";
    }

    /// <summary>
    /// The credentials must not leave the node, because plain HTTP may carry them. A client with the password has no room for a token.
    /// </summary>
    public bool CanChallenge(HttpContext http) => options.UsesGrants
        && RegistryAccess.IsContainerd(http.Request)
        && !http.Request.Headers.Authorization.ToString().StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)
        && http.Connection.RemoteIpAddress is { } client
        && (IPAddress.IsLoopback(client) || client.Equals(http.Connection.LocalIpAddress));
}
