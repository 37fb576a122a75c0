using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Peili.AgentApi.Security;

/// <summary>Reads a certificate with its private key.</summary>
public static class KeyPair
{
    /// <summary>Reads PEM texts. Files that are read in the middle of a rotation may not belong together.</summary>
    /// <exception cref="CryptographicException">A text is not PEM, or the key is not the certificate's.</exception>
    public static X509Certificate2 FromPem(string certificate, string key)
    {
        try
        {
            return X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (ArgumentException exception)
        {
            // .NET reports a wrong ECDSA key like this, and a wrong RSA key as a CryptographicException.
            throw new CryptographicException("the key does not belong to the certificate", exception);
        }
    }
}
