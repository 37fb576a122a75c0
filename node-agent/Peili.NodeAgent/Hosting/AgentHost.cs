using Microsoft.AspNetCore.Connections;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.Bootstrap;
using Peili.NodeAgent.Features.Coverage;
using Peili.NodeAgent.Features.ImageSets;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Features.Page;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Features.ProviderChecks;
using Peili.NodeAgent.Mirror;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.NodeAgent.Status;

namespace Peili.NodeAgent.Hosting;

/// <summary>Composes the agent of <c>serve</c>: the mirror, its status, the features, and the listeners in front of them.</summary>
internal static class AgentHost
{
    /// <summary>How long running transfers may take to finish after SIGTERM.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Builds the agent, ready to run. Nothing listens yet.</summary>
    /// <param name="options">Its options.</param>
    /// <param name="replace">Puts other services in the place of the agent's own, for tests.</param>
    public static WebApplication Build(AgentOptions options, Action<IServiceCollection>? replace = null) => BuildCore(options, services =>
    {
        services.AddPlacing();
        services.AddImageSets();
        services.AddLoadedImages();
        services.AddBootstrap(options.Bootstrap);
        services.AddPage();
        services.AddCoverage();
        services.AddProviderChecks(options);
        replace?.Invoke(services);
    });

    /// <summary>Builds an agent that has the mirror, its status, and only those features that the caller adds.</summary>
    /// <remarks>Kestrel starts after all background loops and stops before them, so that running transfers can finish.</remarks>
    public static WebApplication BuildCore(AgentOptions options, Action<IServiceCollection> addFeatures)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddLogfmt(options.LogLevel);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().UseSockets(Listeners.Configure)
            .ConfigureKestrel(kestrel => Listeners.Configure(kestrel, options));

        builder.Services.AddMirror(options);
        builder.Services.AddStatus(options);
        AddProcess(builder.Services, options);
        addFeatures(builder.Services);

        var agent = builder.Build();
        agent.Services.GetRequiredService<ContainerdProbe>().DeleteLeftovers();
        agent.Run(agent.Services.GetRequiredService<RequestDispatcher>().HandleAsync);
        return agent;
    }

    /// <summary>Adds what belongs to the process as a whole: clock, signals, memory, and the notifications to systemd.</summary>
    private static void AddProcess(IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton(options);
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<OwnDelay>();
        services.AddSingleton<AgentMeters>();
        services.AddSingleton<RequestDispatcher>();
        services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        services.AddSingleton<IHostLifetime, SignalLifetime>();
        services.AddHostedService<AgentLifecycle>();
        services.AddSingleton<ReadyAnnouncement>();
        services.AddJob<ReadyAnnouncement>("ready announcement", announcement => announcement.RunAsync);
        services.AddSingleton<IMemoryPoolFactory<byte>, ResponseMemory>();
        services.AddSingleton<RestingMemory>();
        services.AddJob<RestingMemory>("memory at rest", memory => memory.RunAsync);
        if (SystemdNotifier.FromEnvironment() is { } notifier)
        {
            services.AddSingleton(notifier);
            services.AddSingleton<SystemdWatchdog>();
            services.AddJob<SystemdWatchdog>("systemd watchdog", watchdog => watchdog.RunAsync);
        }
    }
}
