using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>Where the API server is and who calls it: KubernetesClient's configuration, and what kubectl knows besides.</summary>
public sealed class ClusterConfiguration : k8s.KubernetesClientConfiguration
{
    private const string ServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Makes one that says nothing yet.</summary>
    public ClusterConfiguration() => Namespace = "default";

    /// <summary>A file of the authorities that the server's certificate may be of, PEM, read for every connection; null for those of the data, else of the machine.</summary>
    public string? CertificateAuthority { get; set; }

    /// <summary>The authorities, PEM; it counts before the file.</summary>
    public string? CertificateAuthorityData { get; set; }

    /// <summary>The caller's certificate, with its key; null for none.</summary>
    public X509Certificate2? ClientCertificate { get; set; }

    /// <summary>The proxy (http, https, socks5); null for what the environment says.</summary>
    public Uri? ProxyUrl { get; set; }

    /// <summary>As whom the caller acts; null for the caller itself.</summary>
    public Impersonation? Impersonation { get; set; }

    /// <summary>What kubectl would use: KUBECONFIG, else ~/.kube/config, else the pod's service account.</summary>
    /// <param name="context">The context; null for the current one. One that is named is never the pod's service account.</param>
    /// <param name="time">The clock of tokens.</param>
    /// <exception cref="KubeConfigException">There is none, or it is wrong.</exception>
    public static ClusterConfiguration BuildDefaultConfig(string? context = null, TimeProvider? time = null) =>
        KubeConfig.LoadDefault() is { } config ? Build(config, context, time)
        : context is null ? InClusterConfig(ServiceAccount, time ?? TimeProvider.System)
        : throw new KubeConfigException($"there is no kubeconfig that could have a context \"{context}\": set KUBECONFIG");

    /// <summary>A context of a kubeconfig.</summary>
    /// <param name="config">The kubeconfig.</param>
    /// <param name="context">The context; null for the current one.</param>
    /// <param name="time">The clock of tokens.</param>
    /// <exception cref="KubeConfigException">The context is missing, or something in it is wrong.</exception>
    public static ClusterConfiguration Build(KubeConfig config, string? context = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.Resolve(context, time ?? TimeProvider.System);
    }

    /// <param name="serviceAccount">Where the pod has its service account.</param>
    /// <param name="time">The clock of the token.</param>
    /// <exception cref="KubeConfigException">This process does not run in a pod.</exception>
    internal static ClusterConfiguration InClusterConfig(string serviceAccount, TimeProvider time)
    {
        if (!IsInCluster())
        {
            throw new KubeConfigException(
                "not in a cluster: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set (or KUBECONFIG, outside), and the pod must have the token of its service account");
        }

        // Its authority and its token are replaced while the pod runs, and are followed here.
        var pod = ReadPod();
        return new ClusterConfiguration
        {
            Host = pod.Host,
            Namespace = pod.Namespace?.Trim() is { Length: > 0 } own ? own : "default",
            CertificateAuthority = Path.Combine(serviceAccount, "ca.crt"),
            TokenProvider = new TokenFileCredentials(Path.Combine(serviceAccount, "token"), time),
        };
    }

    /// <summary>Connections to this server, none of which is open yet.</summary>
    /// <param name="certificate">The caller's certificate, where it is not <see cref="ClientCertificate"/>.</param>
    /// <exception cref="KubeConfigException">The certificate authority cannot be read.</exception>
    internal SocketsHttpHandler CreateHandler(X509Certificate2? certificate)
    {
        var trust = new ServerTrust(this);
        trust.Authorities();
        var handler = new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, served, chain, errors) => trust.Accept(served, chain, errors) },
        };
        if ((certificate ?? ClientCertificate) is { } shown)
        {
            handler.SslOptions.ClientCertificates = [shown];
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => shown;
        }

        if (ProxyUrl is { } proxy)
        {
            handler.Proxy = new WebProxy(proxy)
            {
                Credentials = proxy.UserInfo.Split(':', 2) is [{ Length: > 0 } user, .. var password]
                    ? new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(string.Concat(password)))
                    : null,
            };
        }

        return handler;
    }

    private static k8s.KubernetesClientConfiguration ReadPod()
    {
        try
        {
            return InClusterConfig();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException or FormatException or OverflowException)
        {
            throw new KubeConfigException($"the pod's service account or KUBERNETES_SERVICE_PORT cannot be read: {exception.Message}", exception);
        }
    }
}
