using Peili.AgentApi;
using Peili.Hosting;
using Peili.NodeAgent.Features.ImageSets.Pinning;
using Peili.NodeAgent.Features.ImageSets.Staging;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>ImageSets: reports the node's images, fetches missing layers, pins copies, and unpacks images before a pull.</summary>
internal static class ImageSetServices
{
    public static void AddImageSets(this IServiceCollection services)
    {
        services.AddSingleton<WorkingTags>();
        services.AddSingleton<LayerFiller>();
        services.AddReconciler<LayerFiller, PulledImage>("layer filler");

        services.AddSingleton<RunningPulls>();
        services.AddSingleton<IUnpacker, ContainerdUnpacker>();
        services.AddSingleton<StagingLeases>();
        services.AddSingleton<StagingWorker>();
        services.AddSingleton<ImageStager>();
        services.AddAlias<IDiskTenant, ImageStager>();
        services.AddReconciler<ImageStager, ListedImage>("staging");
        services.AddSingleton<IMetricsSource, StagingMetrics>();

        services.AddSingleton<PinBudget>();
        services.AddSingleton<PinnedCopies>();
        services.AddReconciler<PinnedCopies, WantedPin>("pinning");
        services.AddSingleton<IStatusSource, PinningReport>();
        services.AddSingleton(provider => ControlMethod.Create(
            AgentMethods.Pin, AgentMethods.MaxWatchRequest, PinRequest.Parser, provider.GetRequiredService<PinnedCopies>().Pin));
        services.AddSingleton(provider =>
            new ReleaseStep("the pins of ImageSets", provider.GetRequiredService<PinnedCopies>().ReleaseAllAsync));

        services.AddSingleton<HeldImages>();
        services.AddSingleton<InventoryReport>();
        services.AddSingleton<NotFoundReports>();
        services.AddSingleton<WatchedImages>();
        services.AddSingleton<ImageSetControl>();
        services.AddAlias<IStatusSource, ImageSetControl>();
        services.AddSingleton(provider => provider.GetRequiredService<ImageSetControl>().WatchMethod);
        services.AddSingleton(provider => provider.GetRequiredService<ImageSetControl>().StageMethod);
        services.AddSingleton(provider => provider.GetRequiredService<ImageSetControl>().ReleaseStep);
    }
}
