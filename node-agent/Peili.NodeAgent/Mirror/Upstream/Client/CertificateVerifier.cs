using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Trusts the node's authorities and those of hosts.toml, as containerd does. Thread-safe.</summary>
internal sealed class CertificateVerifier
{
    private const int MaxVerified = 16;

    /// <summary>A burst of pulls opens many connections, and verifies their certificate once.</summary>
    private static readonly TimeSpan s_resultLifetime = TimeSpan.FromSeconds(10);

    private static readonly Oid s_serverAuthentication = new("1.3.6.1.5.5.7.3.1");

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

    /// <summary>Returns a policy that trusts nobody yet, and downloads nothing during a handshake.</summary>
    public static X509ChainPolicy CreatePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
        ApplicationPolicy = { s_serverAuthentication },
    };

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
        using var chain = new X509Chain { ChainPolicy = CreatePolicy() };
        chain.ChainPolicy.ExtraStore.AddRange(presented);
        chain.ChainPolicy.CustomTrustStore.AddRange(_authorities);
        chain.ChainPolicy.CustomTrustStore.AddRange(issuers.ToArray());
        try
        {
            if (chain.Build(server) || EndsInTrustedIssuer(chain))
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

    /// <summary>Go trusts every certificate in its pool, also an issuing CA whose root it lacks. .NET wants a self-signed one.</summary>
    private static bool EndsInTrustedIssuer(X509Chain chain)
    {
        const X509ChainStatusFlags lacksRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
        foreach (var element in chain.ChainElements)
        {
            if (element.ChainElementStatus.Any(status => (status.Status & ~lacksRoot) != X509ChainStatusFlags.NoError))
            {
                return false;
            }

            var encoded = element.Certificate.RawDataMemory;
            if (chain.ChainPolicy.CustomTrustStore.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(encoded.Span)))
            {
                return true;
            }
        }

        return false;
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
