using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Exceptions;
using Peili.Shared;

namespace Peili.Kubernetes.Configuration;

/// <summary>
/// Replaces KubernetesClient's check of the server's certificate. Alone it accepts a wrong host name, trusts the machine's authorities
/// besides the cluster's, refuses an intermediate CA, and loads only the first certificate of a bundle, once.
/// </summary>
internal static class ServerTrust
{
    private const SslPolicyErrors ChainErrors = SslPolicyErrors.RemoteCertificateChainErrors;

    /// <summary>The authorities as PEM; null for the machine's own.</summary>
    /// <exception cref="KubeConfigException">Their file cannot be read.</exception>
    public static string? PemOf(ClusterConfiguration cluster)
    {
        try
        {
            return cluster.CertificateAuthorityData ?? (cluster.CertificateAuthority is { } file ? File.ReadAllText(file) : null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new KubeConfigException($"{cluster.CertificateAuthority}: the certificate authority cannot be read: {exception.Message}", exception);
        }
    }

    /// <summary>Returns the check for each handshake; null if the machine's authorities apply.</summary>
    /// <exception cref="KubeConfigException">The authorities cannot be read.</exception>
    public static RemoteCertificateValidationCallback? CallbackOf(ClusterConfiguration cluster) => Load(cluster) is null
        ? null
        : (_, certificate, chain, errors) => (errors & ~ChainErrors) == SslPolicyErrors.None
            && certificate is X509Certificate2 server
            && IsTrusted(server, chain?.ChainPolicy.ExtraStore ?? [], Load(cluster) ?? []);

    private static bool IsTrusted(X509Certificate2 server, X509Certificate2Collection presented, X509Certificate2Collection authorities)
    {
        using var chain = new X509Chain { ChainPolicy = TrustAnchors.CreatePolicy() };
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        return TrustAnchors.Verify(chain, server, presented);
    }

    private static X509Certificate2Collection? Load(ClusterConfiguration cluster)
    {
        if (PemOf(cluster) is not { } pem)
        {
            return null;
        }

        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPem(pem);
            return authorities;
        }
        catch (CryptographicException exception)
        {
            throw new KubeConfigException($"the certificate authority is no PEM: {exception.Message}", exception);
        }
    }
}
