using Microsoft.AspNetCore.Connections;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.Hosting;
using Peili.NodeAgent.Bootstrap;
using Peili.NodeAgent.Checks;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Control;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Loading;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Metrics;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Operations;
using Peili.NodeAgent.Operations.Copies;
using Peili.NodeAgent.Operations.Page;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Registry;
using Peili.NodeAgent.Registry.Lists;
using Peili.NodeAgent.Security;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Hosting;

/// <summary>Puts the agent together: everything <c>serve</c> is made of, and the listeners in front of it.</summary>
internal static class AgentHost
{
    /// <summary>How long running transfers may take to finish after SIGTERM.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Builds the agent, ready to run. Nothing listens yet.</summary>
    /// <param name="options">What it was told.</param>
    /// <param name="replace">Puts other services in the place of the agent's own, for tests.</param>
    public static WebApplication Build(AgentOptions options, Action<IServiceCollection>? replace = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddLogfmt(options.LogLevel);
        builder.Services.AddSingleton<RecentProblems>();
        builder.Services.AddSingleton<ILoggerProvider>(provider => provider.GetRequiredService<RecentProblems>());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().UseSockets(Listeners.Configure).ConfigureKestrel(kestrel => Listeners.Configure(kestrel, options));
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        builder.Services.AddSingleton<IHostLifetime, SignalLifetime>();
        AddServices(builder.Services, options);
        AddLoops(builder.Services, options);
        replace?.Invoke(builder.Services);

        var agent = builder.Build();
        agent.Services.GetRequiredService<ContainerdProbe>().DeleteLeftovers();
        agent.Run(agent.Services.GetRequiredService<RequestDispatcher>().HandleAsync);
        return agent;
    }

    private static void AddServices(IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton(options);
        services.AddSingleton(TimeProvider.System);

        services.AddSingleton(provider => new ContainerdClient(options.ContainerdSocket, options.ContainerdNamespace, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(new ImageStoreWatcherOptions { ContentPath = options.ContentPath });
        services.AddSingleton<ImageStoreWatcher>();

        if (options.Tls is not null)
        {
            services.AddSingleton(options.Tls);
            services.AddSingleton<CredentialsSource>();
            services.AddSingleton<Refusals>();
            services.AddSingleton<ProvenConnections>();
            services.AddSingleton<MutualTls>();
        }

        services.AddSingleton<PeerClient>();

        services.AddSingleton<ClusterKeysFile>();
        services.AddSingleton<Seeds>();
        services.AddSingleton<OverlayStateFile>();
        services.AddSingleton<BulkClient>();
        services.AddSingleton<BulkEndpoint>();
        services.AddSingleton<ClusterOverlay>();
        services.AddSingleton<Announcer>();
        services.AddSingleton<Holders>();
        services.AddSingleton<OtherMembers>(provider => () => provider.GetRequiredService<ClusterOverlay>().Others);
        services.AddSingleton<MemberAddresses>();

        services.AddSingleton(new RegistryPolicy(options.Registries, options.Filters));
        services.AddSingleton(new RegistryAccess(
            options.RegistryAuthentication == RegistryAuthentication.Header ? RegistrySecretFile.ReadOrCreate(options.StatePath) : null));
        services.AddSingleton(provider => new ContainerdProxy(options, HostRoot.Own, ContainerdProxy.OfThisProcess(), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<IngestLookup>(provider => provider.GetRequiredService<GrowingBlobs>().Find);
        services.AddResolution(options);
        services.AddSingleton<NamedPulls>();
        services.AddSingleton<AdoptedTags>();
        services.AddSingleton<LocalTags>();
        services.AddSingleton<TagSelection>();
        services.AddSingleton<ReferrerIndex>();
        services.AddSingleton<ListEndpoint>();
        services.AddSingleton<ProbeLog>();
        services.AddSingleton<RegistryEndpoint>();
        services.AddSingleton<PeerEndpoint>();

        services.AddSingleton<AgentMeters>();
        services.AddSingleton<RequestCounters>();
        services.AddSingleton<OwnCopies>();
        services.AddSingleton<LocalContent>();
        services.AddSingleton<IMemoryPoolFactory<byte>, ResponseMemory>();

        services.AddSingleton<GrowingBlobs>();
        services.AddSingleton<ILocalContainerd, LocalContainerd>();
        services.AddSingleton<ILocalContent>(provider => provider.GetRequiredService<LocalContent>());
        services.AddSingleton<IOverlayHost>(provider => provider.GetRequiredService<ClusterOverlay>());
        services.AddSingleton<IRegistryHealth>(provider => provider.GetRequiredService<RegistryHealth>());
        services.AddFetchEngine(options.Relay);

        services.AddSingleton<Readiness>();
        services.AddSingleton<OverlayReport>();
        services.AddSingleton<RelayRoles>();
        services.AddSingleton<StatusReport>();
        services.AddSingleton<ImageList>();
        services.AddSingleton<AgentPage>();
        services.AddSingleton<OutageRules>();
        services.AddSingleton<CopiesEndpoint>();
        services.AddSingleton<NodeSandbox>();
        services.AddSingleton<OperationsEndpoint>();
        services.AddContainerdForPlacing();
        services.AddPlacing(options);
        services.AddSingleton<PulledManifests>();
        services.AddSingleton<LoadEndpoint>();
        services.AddSingleton<LoadingReport>();
        services.AddSingleton<LinkProbe>();
        services.AddSingleton<NodeChecker>();
        services.AddSingleton<HeldImages>();
        services.AddSingleton<InventoryReport>();
        services.AddSingleton<NotFoundReports>();
        services.AddSingleton<WatchedImages>();
        services.AddSingleton<NodeStatus>();
        services.AddSingleton<ControlEndpoint>();
        services.AddSingleton<AgentMetrics>();
        services.AddSingleton<MetricsEndpoint>();
        if (options.MetricsFiles is { Token: not null } or { Certificate: not null })
        {
            services.AddSingleton(options.MetricsFiles);
            services.AddSingleton<MetricsCredentials>();
        }

        if (options.Bootstrap is not null)
        {
            services.AddSingleton<BootstrapSources>();
            services.AddSingleton<BootstrapCatalog>();
            services.AddSingleton<BootstrapEndpoint>();
        }

        services.AddSingleton<MissProbe>();
        services.AddSingleton<RequestDispatcher>();
    }

    /// <summary>What goes on in the background. Kestrel starts after these and stops before them, so that running transfers keep what they stand on.</summary>
    private static void AddLoops(IServiceCollection services, AgentOptions options)
    {
        services.AddLoop<ImageStoreWatcher>("containerd watcher", watcher => watcher.RunAsync);
        services.AddLoop<ClusterOverlay>("overlay", overlay => overlay.RunAsync);
        services.AddLoop<Announcer>("announcements", announcer => announcer.RunAsync);
        services.AddLoop<IngestFollower>("ingests", follower => follower.RunAsync);
        services.AddSingleton<ReadyAnnouncement>();
        services.AddLoop<ReadyAnnouncement>("ready announcement", announcement => announcement.RunAsync);
        services.AddSingleton<RestingMemory>();
        services.AddLoop<RestingMemory>("memory at rest", memory => memory.RunAsync);
        if (options.Tls is not null)
        {
            services.AddLoop<CredentialsSource>("certificate watch", credentials => credentials.RunAsync);
        }

        if (options.MetricsFiles is { Token: not null } or { Certificate: not null })
        {
            services.AddLoop<MetricsCredentials>("metrics credentials watch", credentials => credentials.RunAsync);
        }

        if (options.UsesGrants)
        {
            services.AddSingleton<GrantKeeper>();
            services.AddLoop<GrantKeeper>("held repositories", keeper => keeper.FollowAsync);
            services.AddLoop<GrantKeeper>("grant checks", keeper => keeper.CheckAsync);
        }

        services.AddSingleton<UpstreamBytes>();
        services.AddLoop<UpstreamBytes>("upstream bytes", bytes => bytes.RunAsync);
        services.AddLoop<NodeChecker>("node check", checker => checker.RunAsync);
        services.AddSingleton<ChangeTeller>();
        services.AddLoop<ChangeTeller>("status changes", teller => teller.RunAsync);
        if (options.HostsDirectory is not null)
        {
            services.AddSingleton<HostsKeeper>();
            services.AddHostedService<HostsLifecycle>();
            services.AddLoop<HostsKeeper>("hosts keeper", keeper => keeper.RunAsync);
            services.AddSingleton<HostsGuard>();
            services.AddLoop<HostsGuard>("hosts guard", guard => guard.RunAsync);
        }

        if (SystemdNotifier.FromEnvironment() is { } notifier)
        {
            services.AddSingleton(notifier);
            services.AddSingleton<SystemdWatchdog>();
            services.AddLoop<SystemdWatchdog>("systemd watchdog", watchdog => watchdog.RunAsync);
        }
    }
}
