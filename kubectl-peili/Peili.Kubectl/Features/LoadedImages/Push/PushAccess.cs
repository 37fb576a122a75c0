using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Keeps web pages and the machine's other users away from the push API, which acts with this user's rights.</summary>
/// <param name="password">Null if the user has waived it.</param>
internal sealed class PushAccess(string? password)
{
    public const string UserName = "peili";

    /// <exception cref="PushException">The request must not be served.</exception>
    public void Check(HttpRequest request)
    {
        // A web page can have its own name resolved to the loopback.
        var host = request.Host.Host;
        if (host != "127.0.0.1" && !host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            throw new PushException(HttpStatusCode.Forbidden, "DENIED", "this registry is served only as 127.0.0.1 and localhost");
        }

        if (request.Headers.ContainsKey("Origin") || request.Headers.ContainsKey("Sec-Fetch-Site"))
        {
            throw new PushException(HttpStatusCode.Forbidden, "DENIED", "this registry serves no browsers");
        }

        if (password is not null && !HasPassword(request.Headers.Authorization))
        {
            throw new PushException(
                HttpStatusCode.Unauthorized, "UNAUTHORIZED", "log in as kubectl peili load --listen has printed");
        }
    }

    private bool HasPassword(string? header)
    {
        Span<byte> given = stackalloc byte[1024];
        return AuthenticationHeaderValue.TryParse(header, out var parsed)
            && parsed.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64String(parsed.Parameter ?? "", given, out var length)
            && CryptographicOperations.FixedTimeEquals(given[..length], Encoding.UTF8.GetBytes($"{UserName}:{password}"));
    }
}
