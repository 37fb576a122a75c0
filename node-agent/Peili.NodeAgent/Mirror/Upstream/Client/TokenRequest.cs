using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Peili.Containerd.Cri;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Fetches a token as containerd's authorizer does. It follows no redirect.</summary>
internal static class TokenRequest
{
    private const int MaxResponseLength = 64 * 1024;

    private static readonly string[] s_tokenNames = ["access_token", "token"];

    /// <summary>Sends OAuth's POST with credentials, and a GET without them or if the service does not support the POST.</summary>
    public static async Task<HttpResponseMessage> SendAsync(
        RegistryConnection connection, BearerChallenge challenge, PullCredentials credentials, CancellationToken cancellationToken)
    {
        if (credentials.HasSecret)
        {
            using var post = new HttpRequestMessage(HttpMethod.Post, challenge.Realm) { Content = CreateForm(challenge, credentials) };
            var response = await connection.SendAsync(post, cancellationToken);
            if (!MayLackPost(response.StatusCode, credentials))
            {
                return response;
            }

            response.Dispose();
        }

        using var get = new HttpRequestMessage(HttpMethod.Get, challenge.TokenUrl);
        if (credentials.HasSecret)
        {
            get.Headers.Authorization = new AuthenticationHeaderValue("Basic", credentials.ToBasic());
        }

        return await connection.SendAsync(get, cancellationToken);
    }

    /// <summary>Returns the header with the token of a response; null if it has none.</summary>
    public static async Task<AuthenticationHeaderValue?> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (!response.IsSuccessStatusCode)
        {
            return null;
        }

        try
        {
            await response.Content.LoadIntoBufferAsync(MaxResponseLength, cancellationToken);
            using var document = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken));
            var token = s_tokenNames.Select(name => ReadText(document.RootElement, name)).FirstOrDefault(text => text.Length > 0);
            return token is null || token.Any(char.IsControl) ? null : new AuthenticationHeaderValue("Bearer", token);
        }
        catch (Exception exception) when (exception is JsonException
            or HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded })
        {
            return null;
        }
    }

    /// <summary>GCR answers a POST with 404, Artifactory with 401, and ACR with 400.</summary>
    private static bool MayLackPost(HttpStatusCode status, PullCredentials credentials) =>
        status is HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.NotFound
        || (status == HttpStatusCode.MethodNotAllowed && credentials.UserName.Length > 0);

    private static FormUrlEncodedContent CreateForm(BearerChallenge challenge, PullCredentials credentials)
    {
        var form = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["client_id"] = "containerd-client",
            ["service"] = challenge.Service ?? string.Empty,
            ["scope"] = string.Join(' ', challenge.Scopes),
        };
        if (credentials.UserName.Length > 0)
        {
            form["grant_type"] = "password";
            form["username"] = credentials.UserName;
            form["password"] = credentials.Secret;
        }
        else
        {
            form["grant_type"] = "refresh_token";
            form["refresh_token"] = credentials.Secret;
        }

        return new FormUrlEncodedContent(form);
    }

    private static string ReadText(JsonElement root, string name) =>
        root.ValueKind == JsonValueKind.Object && root.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : string.Empty;
}
