using System.Text;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Networks;
using Peili.LocalCluster.Security;

namespace Peili.Demo.K3s;

/// <summary>The upstream registry of a cluster. It serves HTTPS, so that nodes reach it without a hosts file.</summary>
internal sealed class K3sRegistry
{
    /// <summary>Its host name.</summary>
    internal const string Host = "upstream.test";

    /// <summary>Its name in image references.</summary>
    internal const string Name = $"{Host}:5000";

    internal K3sRegistry(K3sImages images, INetwork network)
    {
        using var authority = new CertificateAuthority();
        var (certificate, key) = authority.Issue(identity: null, host: Host);
        Authority = authority.Pem;
        var builder = images.Prepare(new ContainerBuilder(images.RegistryImage), network, "upstream")
            .WithResourceMapping(Encoding.UTF8.GetBytes(certificate), FilePath.Of("/tls/tls.crt"))
            .WithResourceMapping(Encoding.UTF8.GetBytes(key), FilePath.Of("/tls/tls.key"))
            .WithEnvironment("REGISTRY_HTTP_TLS_CERTIFICATE", "/tls/tls.crt")
            .WithEnvironment("REGISTRY_HTTP_TLS_KEY", "/tls/tls.key")
            .WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("listening on", wait => wait.WithTimeout(ClusterState.Deadline)));
        Container = (images.IsStandIn ? builder.WithCommand("registry") : builder).Build();
    }

    /// <summary>The certificate of its authority, as PEM.</summary>
    internal string Authority { get; }

    /// <summary>Stop it to switch upstream off. It keeps its images, and its address unless a node joins meanwhile.</summary>
    internal IContainer Container { get; }
}
