using System.Net.Http.Headers;
using System.Net.Security;

namespace Peili.Kubernetes.Configuration;

/// <summary>What a caller proves itself with for a while.</summary>
/// <param name="Authorization">The header of this name; null for none.</param>
/// <param name="Certificate">The client certificate, with its key and intermediates; null for that of the configuration.</param>
public sealed record Credential(AuthenticationHeaderValue? Authorization, SslStreamCertificateContext? Certificate)
{
    /// <summary>Whether a text can be a bearer token: one word. Anything else breaks the header that it is sent in.</summary>
    internal static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Says what it is made of; the secrets stay out of logs.</summary>
    public override string ToString() => (Authorization, Certificate) switch
    {
        (null, null) => "no credential",
        (null, _) => "a certificate",
        (_, null) => "an Authorization header",
        _ => "an Authorization header and a certificate",
    };
}
