using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Security;

/// <summary>What all connections under the same credentials share: TLS 1.3 with certificates both ways, and no session that outlives its certificate.</summary>
internal sealed class TlsContext : SafeHandle
{
    /// <summary>Makes one for <paramref name="credentials"/>.</summary>
    /// <exception cref="CryptographicException">OpenSSL does not take the certificate or its key.</exception>
    public unsafe TlsContext(PeerCredentials credentials)
        : base(0, ownsHandle: true)
    {
        SetHandle(OpenSsl.Made(OpenSsl.NewContext(OpenSsl.AnyMethod())));

        // Whatever the machine's openssl.cnf says.
        Require((int)OpenSsl.Control(this, OpenSsl.MaximumProtocol, 0, 0));
        Require((int)OpenSsl.Control(this, OpenSsl.MinimumProtocol, OpenSsl.Tls13, 0));
        _ = OpenSsl.Control(this, OpenSsl.Mode, OpenSsl.ReleaseBuffers, 0);
        _ = OpenSsl.Control(this, OpenSsl.SessionCache, 0, 0);
        _ = OpenSsl.SetTickets(this, 0);
        OpenSsl.SetVerification(this, OpenSsl.Both, 0);
        OpenSsl.SetJudge(this, &TlsSession.Judge, 0);

        using var key = KeyOf(credentials.Certificate);
        Require(OpenSsl.UseCertificate(this, credentials.Certificate.Handle));
        Require(OpenSsl.UseKey(this, key));
        foreach (var intermediate in credentials.Context.IntermediateCertificates)
        {
            Require((int)OpenSsl.Control(this, OpenSsl.ChainCertificate, 1, intermediate.Handle));
        }
    }

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        OpenSsl.FreeContext(handle);
        return true;
    }

    private static SafeEvpPKeyHandle KeyOf(X509Certificate2 certificate)
    {
        using AsymmetricAlgorithm? key = certificate.GetECDsaPrivateKey() ?? (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey();
        return key switch
        {
            ECDsaOpenSsl curve => curve.DuplicateKeyHandle(),
            RSAOpenSsl rsa => rsa.DuplicateKeyHandle(),
            _ => throw new CryptographicException("the key is neither ECDSA nor RSA"),
        };
    }

    private static void Require(int result)
    {
        if (result != 1)
        {
            throw new CryptographicException(OpenSsl.Reason());
        }
    }
}
