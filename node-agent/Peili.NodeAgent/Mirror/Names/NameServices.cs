using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.Names;

/// <summary>The resolution of image names, and the grants that protect private images in an outage.</summary>
internal static class NameServices
{
    public static void AddNames(this IServiceCollection services, AgentOptions options)
    {
        services.AddResolver(options);
        services.AddSingleton<IHoldings, Holdings>();
        services.AddSingleton<CredentialChallenge>();
        services.AddRoute<CredentialChallenge>(
            Listener.Registry, request => request.Path == CredentialChallenge.Path, challenge => challenge.IssueAsync);

        services.AddSingleton<SlowHash>(CredentialHashes.Pbkdf2Async);
        services.AddSingleton<PeerGrantGuard>();
        services.AddSingleton<GrantExchange>();
        services.AddAlias<IGrantExchange, GrantExchange>();
        services.AddRoute<GrantExchange>(Listener.Peer, request => request.Path == GrantExchange.Path, grants => grants.HandleAsync);
        if (options.UsesGrants)
        {
            services.AddSingleton<GrantKeeper>();
            services.AddJob<GrantKeeper>("held repositories", keeper => keeper.FollowAsync);
            services.AddJob<GrantKeeper>("grant checks", keeper => keeper.CheckAsync);
            services.AddSingleton<ImageGrantKeeper>();
            services.AddJob<ImageGrantKeeper>("image grants", keeper => keeper.FollowAsync);
        }
    }

    /// <summary>
    /// Adds the part that the tests on virtual time run, on top of <see cref="UpstreamServices.AddRegistryHealth"/>. It reaches the world
    /// only through the state path, <see cref="IHoldings"/>, <see cref="SelectDigest"/>, <see cref="IGrantExchange"/> and
    /// <see cref="SlowHash"/>.
    /// </summary>
    public static void AddResolver(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<CredentialHashes>();
        services.AddSingleton<GrantFiles>();
        services.AddSingleton<GrantStore>();
        services.AddSingleton<GrantUpdates>();
        services.AddSingleton<PoolGrants>();
        services.AddSingleton<AwaitedImages>();
        services.AddSingleton<GrantReader>();
        services.AddSingleton<AnonymousCheckScope>();
        services.AddSingleton<GrantRecorder>();
        services.AddSingleton<GrantWriter>();
        services.AddSingleton<GrantStatistics>();

        // Resolved at each call, because the search for holders in turn needs the state of registries.
        services.AddSingleton<RepositoryHosts>(provider => (repository, cancellationToken) =>
            provider.GetRequiredService<GrantReader>().FindHostsAsync(repository, cancellationToken));

        services.AddSingleton(new ResolutionPolicy(options.ResolveTags, options.PrivateImages));
        services.AddSingleton<KeptImages>();
        services.AddSingleton<NodeAdmission>();
        services.AddSingleton<RecentResolutions>();
        services.AddSingleton<DeferredRequests>();
        services.AddSingleton<Resolver>();
        services.AddSingleton<ManifestCheck>();
    }
}
