using System.Net;
using System.Security.Cryptography;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;

namespace Peili.Demo.K3s;

/// <summary>Keeps the user's network out of one cluster. Its nodes are privileged, so their administrator is root on the machine.</summary>
internal sealed class K3sAccess
{
    private readonly string _token = RandomNumberGenerator.GetHexString(64);

    /// <summary>Gives a node the cluster's token, and publishes its ports only on loopback.</summary>
    internal TBuilder Restrict<TBuilder, TContainer, TConfiguration>(ContainerBuilder<TBuilder, TContainer, TConfiguration> builder)
        where TBuilder : ContainerBuilder<TBuilder, TContainer, TConfiguration>
        where TContainer : IContainer
        where TConfiguration : IContainerConfiguration =>
        builder.WithEnvironment("K3S_TOKEN", _token).WithCreateParameterModifier(BindToLoopback);

    /// <summary>K3sBuilder publishes on all interfaces. Testcontainers waits for these bindings, so they cannot be removed.</summary>
    private static void BindToLoopback(CreateContainerParameters parameters)
    {
        foreach (var binding in parameters.HostConfig!.PortBindings?.Values.SelectMany(bindings => bindings) ?? [])
        {
            binding.HostIP = IPAddress.Loopback.ToString();
        }
    }
}
