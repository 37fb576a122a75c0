using Peili.Containerd;
using Peili.Containerd.Files;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The registries: requests to them, probes through containerd, and their state.</summary>
internal static class UpstreamServices
{
    public static void AddUpstream(this IServiceCollection services, AgentOptions options)
    {
        services.AddRegistryHealth();
        services.AddAlias<IRegistryHealth, RegistryHealth>();
        services.AddSingleton(provider =>
            new ContainerdProxy(options, HostRoot.Own, ContainerdProxy.OfThisProcess(), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(provider => NodeResolver.Create(
            new HostFileReader(provider.GetRequiredService<ContainerdClient>(), options.StatePath),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<NodeResolver>>()));
        services.AddSingleton(provider => RegistryHandlers.Through(
            provider.GetRequiredService<ContainerdProxy>(),
            provider.GetRequiredService<NodeResolver>(),
            provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<RegistryTags>();
        services.AddSingleton<ContainerdProbe>();
        services.AddAlias<IContainerdProbe, ContainerdProbe>();
        services.AddRoute<ContainerdProbe>(Listener.Registry, ContainerdProbe.Owns, probe => probe.HandleAsync);
    }

    /// <summary>
    /// Adds the part that the tests on virtual time run. It reaches the world only through hosts.toml, the state path,
    /// <see cref="TimeProvider"/>, <see cref="RegistryHandlerFactory"/>, <see cref="IContainerdProbe"/> and <see cref="RepositoryHosts"/>.
    /// Its resolver and client settings know nothing of a node, until a later registration replaces them.
    /// </summary>
    public static void AddRegistryHealth(this IServiceCollection services)
    {
        services.AddSingleton(provider => new NodeResolver(provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<ReadClientSettings>(() => ClientSettings.Unknown);
        services.AddSingleton<HostStates>();
        services.AddSingleton<NamesWithoutRegistry>();
        services.AddSingleton<RegistryOnlyImages>();
        services.AddSingleton<UpstreamRoutes>();
        services.AddSingleton<KnownRegistries>();
        services.AddSingleton<RegistryConnections>();
        services.AddSingleton<DirectRequests>();
        services.AddSingleton<RegistryClient>();
        services.AddSingleton<HostLiveness>();
        services.AddSingleton<ProbeRunner>();
        services.AddSingleton<HostProbe>();
        services.AddSingleton<WorkingHosts>();
        services.AddSingleton<HostSequence>();
        services.AddSingleton<Logins>();
        services.AddSingleton<RegistryHealth>();
    }
}
