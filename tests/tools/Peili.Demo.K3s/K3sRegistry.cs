using System.Text;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Networks;
using Peili.LocalCluster.Security;

namespace Peili.Demo.K3s;

/// <summary>The upstream registries of a cluster. They serve HTTPS, so that nodes reach them without a hosts file.</summary>
/// <remarks>There are two, because a login applies to all repositories of a registry.</remarks>
internal sealed class K3sRegistry
{
    /// <summary>The host name of the public one.</summary>
    internal const string Host = "upstream.test";

    /// <summary>The name of the public one in image references.</summary>
    internal const string Name = $"{Host}:5000";

    /// <summary>The host name of the private one.</summary>
    internal const string PrivateHost = "private.test";

    /// <summary>The name of the private one in image references.</summary>
    internal const string PrivateName = $"{PrivateHost}:5000";

    /// <summary>The user of the private one.</summary>
    internal const string User = "demo";

    /// <summary>The password of <see cref="User"/>.</summary>
    internal const string Password = "secret";

    /// <summary>The registry accepts only bcrypt, which .NET lacks: <c>htpasswd -nbB -C 4 demo secret</c>.</summary>
    private const string Htpasswd = $"{User}:$2b$04$PeiliDemoPeiliDemoPeieqC0.aAAjT4lloxChaFYnme.fPMwNS7i\n";

    internal K3sRegistry(K3sImages images, INetwork network)
    {
        using var authority = new CertificateAuthority();
        Authority = authority.Pem;
        Container = Prepare("upstream", Host).Build();
        PrivateContainer = Prepare("private", PrivateHost)
            .WithResourceMapping(Encoding.UTF8.GetBytes(Htpasswd), FilePath.Of("/auth/htpasswd"))
            .WithEnvironment("REGISTRY_AUTH_HTPASSWD_PATH", "/auth/htpasswd")
            .WithEnvironment("REGISTRY_AUTH_HTPASSWD_REALM", PrivateHost)
            .Build();

        ContainerBuilder Prepare(string name, string host)
        {
            var (certificate, key) = authority.Issue(identity: null, host: host);
            var listening = Wait.ForUnixContainer().UntilMessageIsLogged("listening on", wait => wait.WithTimeout(ClusterState.Deadline));
            var builder = images.Prepare(new ContainerBuilder(images.RegistryImage), network, name)
                .WithResourceMapping(Encoding.UTF8.GetBytes(certificate), FilePath.Of("/tls/tls.crt"))
                .WithResourceMapping(Encoding.UTF8.GetBytes(key), FilePath.Of("/tls/tls.key"))
                .WithEnvironment("REGISTRY_HTTP_TLS_CERTIFICATE", "/tls/tls.crt")
                .WithEnvironment("REGISTRY_HTTP_TLS_KEY", "/tls/tls.key")
                .WithWaitStrategy(listening);
            return images.IsStandIn ? builder.WithCommand("registry") : builder;
        }
    }

    /// <summary>The certificate of their authority, as PEM.</summary>
    internal string Authority { get; }

    /// <summary>The public one. Stop it to switch it off. It keeps its images, and its address unless a node joins meanwhile.</summary>
    internal IContainer Container { get; }

    /// <summary>The one that needs a login.</summary>
    internal IContainer PrivateContainer { get; }

    /// <summary>Both of them.</summary>
    internal IReadOnlyList<IContainer> Containers => [Container, PrivateContainer];
}
