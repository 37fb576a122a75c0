using System.Security.Cryptography;
using System.Text;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Common.Protocol;

/// <summary>
/// Keeps the loopback listener to this node's containerd: a secret that only root can read (0600 under the state path and in hosts.toml)
/// and containerd sends in a header. Other clients send it as the password of HTTP basic authentication.
/// </summary>
/// <param name="secret">The secret; null if there is none.</param>
/// <param name="clients">The clients that are served.</param>
internal sealed class RegistryAccess(string? secret, RegistryClients clients)
{
    /// <summary>The secret, for hosts.toml.</summary>
    public string? Secret => secret;

    public RegistryClients Clients => clients;

    /// <summary>True if every hosts entry that names the agent must have the secret.</summary>
    public bool IsRequired => clients == RegistryClients.WithSecret;

    private readonly byte[]? _secret = secret is null ? null : Encoding.ASCII.GetBytes(secret);

    /// <summary>True when the request carries the secret. Takes the same time whatever it carries.</summary>
    public bool HasSecret(HttpRequest request) =>
        _secret is not null
        && (request.Headers.TryGetValue(RegistrySecretFile.HeaderName, out var header)
            ? CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(header.ToString()), _secret)
            : CryptographicOperations.FixedTimeEquals(PasswordOf(request), _secret));

    /// <summary>Whether a refused client is asked for a password. containerd never is: a 401 ends its pull, and with 404 it goes on to the next host.</summary>
    public static bool MayAskForPassword(HttpRequest request) =>
        !request.Headers.ContainsKey(RegistrySecretFile.HeaderName) && !request.Query.ContainsKey("ns") && request.Path.StartsWithSegments("/v2", StringComparison.Ordinal);

    /// <summary>
    /// Whether containerd takes this listener for an image's registry. Only then it leaves <c>?ns=</c> out. It proves to be containerd by
    /// the header, or without the secret by its user agent; a client with the password was given it.
    /// </summary>
    public bool IsPodsOwnName(HttpRequest request) =>
        string.IsNullOrEmpty(request.Query["ns"])
        && (request.Headers.ContainsKey(RegistrySecretFile.HeaderName) || (IsContainerd(request) && !HasSecret(request)));

    /// <summary>
    /// Whether a request for <c>/v2/</c> is a login to another registry, which hosts.toml sent here. Such a request has the secret's
    /// header. Without a secret, nerdctl is recognized by Go's default user agent.
    /// </summary>
    public static bool IsLoginToRegistry(HttpRequest request) =>
        request.Headers.ContainsKey(RegistrySecretFile.HeaderName)
        || (request.Headers.Authorization.Count == 0
            && request.Headers.UserAgent.ToString().StartsWith("Go-http-client/", StringComparison.Ordinal));

    /// <summary>Whether a client says that it is containerd.</summary>
    public static bool IsContainerd(HttpRequest request) => request.Headers.UserAgent.ToString().StartsWith("containerd/", StringComparison.Ordinal);

    private static byte[] PasswordOf(HttpRequest request)
    {
        const string Scheme = "Basic ";
        var header = request.Headers.Authorization.ToString();
        if (!header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return [];
        }

        var credentials = new byte[header.Length];
        return Convert.TryFromBase64String(header[Scheme.Length..].Trim(), credentials, out var length) && credentials.AsSpan(0, length).IndexOf((byte)':') is >= 0 and var colon
            ? credentials[(colon + 1)..length]
            : [];
    }
}
