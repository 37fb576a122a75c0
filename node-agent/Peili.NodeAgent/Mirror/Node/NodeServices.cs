using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Mirror.Node;

/// <summary>This node: containerd's images and disk, the layers that containerd would discard, the hosts files and the checks.</summary>
internal static class NodeServices
{
    public static void AddNode(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton(provider =>
            new ContainerdClient(options.ContainerdSocket, options.ContainerdNamespace, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(provider => new ImageStoreWatcherOptions
        {
            ContentPath = options.ContentPath,
            ThreadFailed = provider.GetRequiredService<FailureTable>().RecorderFor("blob directory watch"),
        });
        services.AddSingleton<ImageStoreWatcher>();
        services.AddJob<ImageStoreWatcher>("containerd watcher", watcher => watcher.RunAsync);

        services.AddSingleton<DiskGauge>();
        services.AddAlias<IDiskGauge, DiskGauge>();
        services.AddDisk();
        AddKeptLayers(services);

        services.AddSingleton<NodeSandbox>();
        services.AddSingleton<NodeChecker>();
        services.AddJob<NodeChecker>(NodeChecker.JobName, checker => checker.RunAsync);
        AddHostsFiles(services, options);
    }

    /// <summary>Adds the budget of the disk. The tests on virtual time run it with their own <see cref="IDiskGauge"/>.</summary>
    public static void AddDisk(this IServiceCollection services)
    {
        services.AddSingleton<DiskTenants>(provider => provider.GetServices<IDiskTenant>);
        services.AddSingleton<NodeDisk>();
        services.AddJob<NodeDisk>("disk", disk => disk.RunAsync);
    }

    private static void AddKeptLayers(IServiceCollection services)
    {
        services.AddSingleton<KeptLayers>();
        services.AddSingleton<LayersInUse>();
        services.AddSingleton<ImageSetLayers>();
        services.AddSingleton<PulledManifests>();
        services.AddSingleton<LayerKeeper>();
        services.AddAlias<ILayerKeeper, LayerKeeper>();
        services.AddAlias<IDiskTenant, LayerKeeper>();
        services.AddJob<LayerKeeper>(LayerKeeper.JobName, keeper => keeper.RunAsync);
    }

    private static void AddHostsFiles(IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<ProbeLog>();
        services.AddSingleton<LinkProbe>();
        services.AddSingleton<MissProbe>();
        services.AddRoute<MissProbe>(Listener.Registry, request => MissProbe.Has(request.Path), probe => probe.HandleAsync);
        if (options.HostsDirectory is not null)
        {
            services.AddSingleton<HostsKeeper>();
            services.AddJob<HostsKeeper>("hosts keeper", keeper => keeper.RunAsync);
            services.AddSingleton<HostsGuard>();
            services.AddJob<HostsGuard>("hosts guard", guard => guard.RunAsync);
        }
    }
}
