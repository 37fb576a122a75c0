using System.Security.Cryptography.X509Certificates;

namespace Peili.Shared;

/// <summary>
/// Verifies certificates as Go does for kubectl and containerd: every certificate of the trust store is an anchor, also an intermediate
/// CA without its root. .NET alone needs a self-signed one.
/// </summary>
public static class TrustAnchors
{
    private const X509ChainStatusFlags LacksRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns a policy for servers that trusts nobody yet, and downloads nothing during a handshake.</summary>
    public static X509ChainPolicy CreatePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
        ApplicationPolicy = { new("1.3.6.1.5.5.7.3.1", "Server Authentication") },
    };

    /// <summary>Builds the chain, and returns true if it is valid up to a certificate of its custom trust store.</summary>
    /// <param name="chain">A new chain with the trust store. It has the errors afterwards.</param>
    /// <param name="server">The server's certificate.</param>
    /// <param name="presented">The issuers that the server has sent.</param>
    public static bool Verify(X509Chain chain, X509Certificate2 server, IEnumerable<X509Certificate2> presented)
    {
        ArgumentNullException.ThrowIfNull(chain);
        var anchors = chain.ChainPolicy.CustomTrustStore.Where(anchor => IsValidAt(anchor, chain.ChainPolicy.VerificationTime)).ToList();

        // .NET builds one chain only, and might take the server's renewed or cross-signed copy of an anchor.
        chain.ChainPolicy.ExtraStore.AddRange(presented.Where(issuer => !anchors.Exists(anchor => IsCopy(issuer, anchor))).ToArray());
        if (chain.Build(server))
        {
            return true;
        }

        return chain.ChainElements
            .TakeWhile(element => element.ChainElementStatus.All(status => (status.Status & ~LacksRoot) == X509ChainStatusFlags.NoError))
            .Any(element => anchors.Exists(anchor => anchor.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));
    }

    /// <summary>OpenSSL does not check the dates of the last certificate in a chain without a root.</summary>
    private static bool IsValidAt(X509Certificate2 certificate, DateTime time) =>
        certificate.NotBefore.ToUniversalTime() <= time.ToUniversalTime()
        && time.ToUniversalTime() <= certificate.NotAfter.ToUniversalTime();

    private static bool IsCopy(X509Certificate2 certificate, X509Certificate2 anchor) =>
        certificate.Subject == anchor.Subject && certificate.GetPublicKey().AsSpan().SequenceEqual(anchor.GetPublicKey());
}
