using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Peili.Kubernetes.Configuration;

/// <summary>Loads a client's certificate with its intermediates, which KubernetesClient drops.</summary>
internal static class ClientCertificate
{
    private const string Ed25519Oid = "1.3.101.112";

    /// <param name="chainPem">The certificate, followed by any intermediates.</param>
    /// <param name="keyPem">Its key.</param>
    /// <exception cref="CryptographicException">They are no certificate and its key.</exception>
    /// <exception cref="NotSupportedException">The key is of a kind that .NET cannot use.</exception>
    public static SslStreamCertificateContext Load(string chainPem, string? keyPem)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(chainPem);
        if (chain is [{ PublicKey.Oid.Value: Ed25519Oid }, ..])
        {
            throw new NotSupportedException(
                "Peili cannot use an Ed25519 key. Log in with an RSA or ECDSA key, or put a token into the kubeconfig");
        }

        try
        {
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(chainPem, keyPem), chain, offline: true);
        }
        catch (ArgumentException exception)
        {
            throw new CryptographicException(exception.Message, exception);
        }
    }
}
