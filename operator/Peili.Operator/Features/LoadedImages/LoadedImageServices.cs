using Peili.Hosting;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Features.LoadedImages.Drains;
using Peili.Operator.Mirror.Budget;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Loaded images: admits uploads, places the copies, and makes a drain wait for the last one.</summary>
internal static class LoadedImageServices
{
    public static void AddLoadedImages(this IServiceCollection services)
    {
        services.AddSingleton<LoadRequests>();
        services.AddSingleton<AbandonedUploads>();
        services.AddSingleton<PoolExits>();
        services.AddSingleton<LoadInputs>();
        services.AddSingleton<AbsentHolders>();
        services.AddSingleton<LoadPlanner>();
        services.AddSingleton<IMetricsSource, LoadedImageMetrics>();
        services.AddController<LoadedImageController, LoadedImageWatches>("loadedimage", workers: 1);

        services.AddSingleton<GuardBudgets>();
        services.AddSingleton<DrainEvents>();
        services.AddSingleton<IEvictionGate, GuardGate>();
        services.AddSingleton<IReleaseGate, LastCopyGate>();
        services.AddController<DrainController, DrainWatches>("drain", workers: 1);
    }
}
