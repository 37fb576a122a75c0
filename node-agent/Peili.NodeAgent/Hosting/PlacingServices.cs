using Peili.Hosting;
using Peili.NodeAgent.Bootstrap;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Disk;
using Peili.NodeAgent.Filling;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.LoadedImages;
using Peili.NodeAgent.Loading;
using Peili.NodeAgent.Placing;
using Peili.NodeAgent.Staging;

namespace Peili.NodeAgent.Hosting;

/// <summary>The services that put images on this node, and keep them there.</summary>
internal static class PlacingServices
{
    /// <summary>
    /// Adds the disk, the four lists and their reconciler. The tests on virtual time run exactly these. They reach the world only through
    /// the interfaces of <see cref="AddContainerdForPlacing"/>.
    /// </summary>
    public static void AddPlacing(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<DiskTenants>(provider => provider.GetServices<IDiskTenant>);
        services.AddSingleton<NodeDisk>();
        services.AddLoop<NodeDisk>("disk", disk => disk.RunAsync);
        services.AddSingleton<BlobFetcher>();

        services.AddSingleton<ImageSetLayers>();
        services.AddSingleton<LayerFiller>();
        services.AddReconciler<LayerFiller, PulledImage>("layer filler");

        services.AddSingleton<StagingLeases>();
        services.AddSingleton<StagingWorker>();
        services.AddSingleton<ImageStager>();
        services.AddSingleton<IDiskTenant>(provider => provider.GetRequiredService<ImageStager>());
        services.AddReconciler<ImageStager, ListedImage>("staging");

        services.AddSingleton<LoadedNames>();
        services.AddSingleton<HeldCopies>();
        services.AddSingleton<ImageCollector>();
        services.AddSingleton<OriginalNames>();
        services.AddSingleton<LoadKeeper>();
        services.AddSingleton<LoadedCopies>();
        services.AddReconciler<LoadedCopies, WantedCopy>("loaded images");

        if (options.Bootstrap is not null)
        {
            services.AddSingleton(options.Bootstrap);
            services.AddSingleton<BootstrapLayers>();
            services.AddReconciler<BootstrapLayers, PulledImage>("bootstrap layers");
        }
    }

    /// <summary>Connects those services to containerd, its disk, the peers and the registries.</summary>
    public static void AddContainerdForPlacing(this IServiceCollection services)
    {
        services.AddSingleton<DiskGauge>();
        services.AddSingleton<IDiskGauge>(provider => provider.GetRequiredService<DiskGauge>());
        services.AddSingleton<INodeStore, NodeStore>();
        services.AddSingleton<RunningPulls>();
        services.AddSingleton<IUnpacker, ContainerdUnpacker>();
        services.AddSingleton<IPeerBlobs>(provider => provider.GetRequiredService<PeerBlobs>());
        services.AddSingleton<IRegistryBlobs, RegistryBlobs>();

        services.AddSingleton<KeptLayers>();
        services.AddSingleton<LayersInUse>();
        services.AddSingleton<LayerKeeper>();
        services.AddSingleton<ILayerKeeper>(provider => provider.GetRequiredService<LayerKeeper>());
        services.AddSingleton<IDiskTenant>(provider => provider.GetRequiredService<LayerKeeper>());
        services.AddLoop<LayerKeeper>("layer keeper", keeper => keeper.RunAsync);
    }

    private static void AddReconciler<TList, TImage>(this IServiceCollection services, string name)
        where TList : ImageList<TImage>
        where TImage : WantedImage =>
        services.AddLoop<IServiceProvider>(name, provider => new ImageReconciler<TImage>(
            provider.GetRequiredService<TList>(),
            provider.GetRequiredService<INodeStore>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<TList>>()).RunAsync);
}
