using Peili.Hosting;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Features.ImageSets.Workloads;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.ImageSets;

/// <summary>ImageSets: chooses the nodes for each image, has their agents stage it, and creates the pods that pull it.</summary>
internal static class ImageSetServices
{
    public static void AddImageSets(this IServiceCollection services)
    {
        services.AddSingleton<NodeHoldings>();
        services.AddSingleton<WatchRequests>();
        services.AddSingleton<WatchedImages>();
        services.AddSingleton<StageRequests>();
        services.AddSingleton<PinRequests>();
        services.AddSingleton<RegistryOnlyPulls>();
        services.AddSingleton<PullPodAdmission>();
        services.AddSingleton<PullPodCreator>();
        services.AddSingleton<PodCache>();
        services.AddSingleton<WorkloadCache>();
        services.AddController<ImageSetController, ImageSetWatches>("imageset", workers: 1);
        services.AddSingleton<IStartupGate, StartupImages>();
        services.AddSingleton<IMetricsSource, ImageSetMetrics>();
    }
}
