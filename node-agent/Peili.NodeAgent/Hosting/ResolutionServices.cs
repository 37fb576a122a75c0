using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Registry;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Hosting;

/// <summary>The services that resolve the name of an image.</summary>
internal static class ResolutionServices
{
    /// <summary>Adds the resolver, with its real surroundings and its HTTP side.</summary>
    public static void AddResolution(this IServiceCollection services, AgentOptions options)
    {
        services.AddResolver(options);
        services.AddSingleton(provider =>
            RegistryHandlers.Through(provider.GetRequiredService<ContainerdProxy>(), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<SlowHash>(CredentialHashes.Pbkdf2Async);
        services.AddSingleton<ContainerdProbe>();
        services.AddSingleton<IContainerdProbe>(provider => provider.GetRequiredService<ContainerdProbe>());
        services.AddSingleton<GrantExchange>();
        services.AddSingleton<IGrantExchange>(provider => provider.GetRequiredService<GrantExchange>());
        services.AddSingleton<AllHolders>();
        services.AddSingleton<IHoldings, Holdings>();
        services.AddSingleton<CredentialChallenge>();
        services.AddSingleton<ContainerdAnswers>();
        services.AddSingleton<NameResolution>();
        services.AddSingleton<RegistryTags>();
        services.AddSingleton<OldAgentGuard>();
    }

    /// <summary>
    /// Adds the resolver. The tests on virtual time run exactly these services. They reach the world only through hosts.toml, the state
    /// path, <see cref="TimeProvider"/>, <see cref="RegistryHandlerFactory"/>, <see cref="IContainerdProbe"/>, <see cref="IHoldings"/>,
    /// <see cref="IGrantExchange"/> and <see cref="SlowHash"/>.
    /// </summary>
    public static void AddResolver(this IServiceCollection services, AgentOptions options)
    {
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

        services.AddSingleton<CredentialHashes>();
        services.AddSingleton<GrantFiles>();
        services.AddSingleton<GrantStore>();
        services.AddSingleton<GrantReader>();
        services.AddSingleton<GrantRecorder>();
        services.AddSingleton<GrantWriter>();
        services.AddSingleton<GrantStatistics>();

        // Resolved at each call, because the search for holders in turn needs the state of registries.
        services.AddSingleton<RepositoryHosts>(provider => (repository, cancellationToken) =>
            provider.GetRequiredService<GrantReader>().FindHostsAsync(repository, cancellationToken));

        services.AddSingleton(new ResolutionPolicy(options.ResolveTags, options.PrivateImages));
        services.AddSingleton<RegistryOnlyImages>();
        services.AddSingleton<KeptImages>();
        services.AddSingleton<NodeAdmission>();
        services.AddSingleton<RecentResolutions>();
        services.AddSingleton<DeferredRequests>();
        services.AddSingleton<Resolver>();
        services.AddSingleton<ManifestCheck>();
    }
}
