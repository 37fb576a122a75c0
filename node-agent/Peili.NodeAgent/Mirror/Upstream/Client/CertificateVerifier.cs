using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Peili.Containerd.Hosts;
using Peili.Shared;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Trusts the node's authorities and those of hosts.toml, as containerd does. Thread-safe.</summary>
internal sealed class CertificateVerifier
{
    private const int MaxVerified = 16;

    /// <summary>A burst of pulls opens many connections, and verifies their certificate once.</summary>
    private static readonly TimeSpan s_resultLifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _verifiedAt = new(StringComparer.Ordinal);
    private readonly X509Certificate2Collection _authorities = [];
    private readonly bool _skipsVerification;
    private readonly TimeProvider _time;

    /// <exception cref="IOException">A file that hosts.toml names cannot be read.</exception>
    public CertificateVerifier(RegistryHost settings, TimeProvider time)
    {
        _skipsVerification = settings.SkipVerify == true;
        _time = time;
        foreach (var file in settings.Authorities)
        {
            _authorities.ImportFromPemFile(NodeFiles.Find(file));
        }
    }

    public CertificateTrust Verify(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (_skipsVerification)
        {
            return CertificateTrust.Trusted;
        }

        var hasOtherErrors = (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != SslPolicyErrors.None;
        if (hasOtherErrors || certificate is not X509Certificate2 server || chain is null)
        {
            return CertificateTrust.Invalid;
        }

        var hash = server.GetCertHashString(HashAlgorithmName.SHA256);
        lock (_lock)
        {
            if (_verifiedAt.TryGetValue(hash, out var at) && _time.GetElapsedTime(at) < s_resultLifetime)
            {
                return CertificateTrust.Trusted;
            }
        }

        var trust = BuildChain(server, [.. chain.ChainElements.Select(element => element.Certificate)]);
        if (trust == CertificateTrust.Trusted)
        {
            Remember(hash);
        }

        return trust;
    }

    private CertificateTrust BuildChain(X509Certificate2 server, X509Certificate2[] presented)
    {
        var issuers = SystemAuthorities.FindIssuers([.. presented, .. _authorities]);
        using var chain = new X509Chain { ChainPolicy = TrustAnchors.CreatePolicy() };
        chain.ChainPolicy.CustomTrustStore.AddRange(_authorities);
        chain.ChainPolicy.CustomTrustStore.AddRange(issuers.ToArray());
        try
        {
            if (TrustAnchors.Verify(chain, server, presented))
            {
                return CertificateTrust.Trusted;
            }

            var hasExpired = chain.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotTimeValid));
            return hasExpired ? CertificateTrust.Invalid : CertificateTrust.UnknownAuthority;
        }
        finally
        {
            issuers.ForEach(issuer => issuer.Dispose());
        }
    }

    private void Remember(string hash)
    {
        lock (_lock)
        {
            if (_verifiedAt.Count >= MaxVerified)
            {
                _verifiedAt.Clear();
            }

            _verifiedAt[hash] = _time.GetTimestamp();
        }
    }
}
