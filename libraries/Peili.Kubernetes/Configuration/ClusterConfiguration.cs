using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Exceptions;

namespace Peili.Kubernetes.Configuration;

/// <summary>KubernetesClient's configuration, with the settings of kubectl that it lacks.</summary>
public sealed class ClusterConfiguration : KubernetesClientConfiguration
{
    private const string ServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Creates an empty configuration.</summary>
    public ClusterConfiguration()
    {
    }

    /// <summary>Copies the package's settings, except its certificates, which this library loads.</summary>
    internal ClusterConfiguration(KubernetesClientConfiguration source)
    {
        (Host, TlsServerName, SkipTlsVerify) = (source.Host, source.TlsServerName, source.SkipTlsVerify);
        (AccessToken, TokenProvider, Username, Password) = (source.AccessToken, source.TokenProvider, source.Username, source.Password);
        Namespace = source.Namespace?.Trim() is { Length: > 0 } name ? name : "default";
    }

    /// <summary>
    /// A PEM file with the server's certificate authorities, read for every connection. Defaults to those of the machine.
    /// </summary>
    public string? CertificateAuthority { get; set; }

    /// <summary>The certificate authorities as PEM. Takes precedence over the file.</summary>
    public string? CertificateAuthorityData { get; set; }

    /// <summary>The client certificate, with its key and intermediates; null for none.</summary>
    public SslStreamCertificateContext? ClientCertificate { get; set; }

    /// <summary>The proxy (http, https, socks5). Defaults to that of the environment.</summary>
    public Uri? ProxyUrl { get; set; }

    /// <summary>The user to impersonate; null for none.</summary>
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

        try
        {
            // The kubelet replaces authority and token while the pod runs. The package would notice neither a new authority nor a 401.
            return new ClusterConfiguration(InClusterConfig())
            {
                CertificateAuthority = Path.Combine(serviceAccount, "ca.crt"),
                TokenProvider = new TokenFileCredentials(Path.Combine(serviceAccount, "token"), time),
            };
        }
        catch (Exception exception) when (
            exception is IOException or UnauthorizedAccessException or CryptographicException or FormatException or OverflowException)
        {
            throw new KubeConfigException($"the pod's service account or KUBERNETES_SERVICE_PORT cannot be read: {exception.Message}", exception);
        }
    }

    /// <summary>Returns how the server is reached, in the fields of a kubeconfig's cluster.</summary>
    /// <exception cref="KubeConfigException">The certificate authority cannot be read.</exception>
    internal JsonObject DescribeServer()
    {
        var fields = new Dictionary<string, JsonNode?>
        {
            ["server"] = Host,
            ["tls-server-name"] = TlsServerName,
            ["certificate-authority-data"] =
                ServerTrust.PemOf(this) is { } pem ? Convert.ToBase64String(Encoding.UTF8.GetBytes(pem)) : null,
            ["proxy-url"] = ProxyUrl?.OriginalString,
            ["insecure-skip-tls-verify"] = SkipTlsVerify ? true : null,
        };
        return new JsonObject(fields.Where(field => field.Value is not null));
    }
}
