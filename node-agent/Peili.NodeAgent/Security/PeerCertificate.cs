using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http.Features;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Security;

/// <summary>Who is at the other end, for requests that ask. Plain bytes: a loaded certificate holds native memory, and few do.</summary>
/// <param name="judge">The credentials under which it was accepted.</param>
/// <param name="certificate">In DER.</param>
/// <param name="others">What came with it.</param>
internal sealed class PeerCertificate(PeerCredentials judge, byte[] certificate, byte[][] others) : ITlsConnectionFeature
{
    public PeerCredentials Judge => judge;

    public byte[] Certificate => certificate;

    public byte[][] Others => others;

    public X509Certificate2? ClientCertificate
    {
        get => field ??= X509CertificateLoader.LoadCertificate(certificate);
        set;
    }

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
}
