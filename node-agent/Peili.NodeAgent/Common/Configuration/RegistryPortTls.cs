using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>TLS on the registry listener. The node's other processes can neither read pull secrets nor pose as the agent.</summary>
internal sealed partial class RegistryPortTls
{
    public RegistryPortTls(AgentOptions options, RegistryAccess access, ILogger<RegistryPortTls> logger)
    {
        var isWanted = access.Secret is not null && options.Tls is not null;
        if (Load(options, isWanted, logger) is not { } certificate)
        {
            return;
        }

        Certificate = certificate.ExportCertificatePem();
        CertificateForHosts = isWanted ? Certificate : null;
        ServerOptions = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
            CipherSuitesPolicy = CipherOrder.OfThisMachine,
            AllowTlsResume = false,
        };
    }

    /// <summary>The listener's certificate as PEM text; null if it answers only plain HTTP.</summary>
    public string? Certificate { get; }

    /// <summary>The same, if the hosts files are to have it; null for entries with plain HTTP.</summary>
    public string? CertificateForHosts { get; }

    /// <summary>The options of a handshake; null if there is no certificate.</summary>
    public SslServerAuthenticationOptions? ServerOptions { get; }

    /// <summary>An agent that wants no TLS still presents a stored certificate, because <c>configure</c> may have used it.</summary>
    private static X509Certificate2? Load(AgentOptions options, bool isWanted, ILogger logger)
    {
        X509Certificate2? stored = null;
        try
        {
            stored = RegistryCertificate.Read(options.StatePath, options.RegistryAddress);
            return isWanted ? RegistryCertificate.ReadOrCreate(options.StatePath, options.RegistryAddress) : stored;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The hosts files carry the certificate themselves, so a full disk is no reason to stop, or to go without TLS.
            LogNotStored(logger, exception.Message);
            return stored ?? (isWanted ? RegistryCertificate.Create(options.RegistryAddress) : null);
        }
    }

    [LoggerMessage(
        EventId = 138,
        Level = LogLevel.Warning,
        Message = "Cannot use the files of the registry port's certificate. Clients other than containerd may not trust it: {Reason}")]
    private static partial void LogNotStored(ILogger logger, string reason);
}
