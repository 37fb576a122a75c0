using Peili.Hosting;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Loading;

/// <summary>Registers the services and loops of loaded images.</summary>
internal static class LoadingServices
{
    public static void AddLoadedImages(this IServiceCollection services)
    {
        services.AddSingleton<LoadedNames>();
        services.AddSingleton<HeldCopies>();
        services.AddSingleton<LoadRoom>();
        services.AddSingleton<ImageCollector>();
        services.AddSingleton<LoadKeeper>();
        services.AddSingleton<CopyWorker>();
        services.AddSingleton<LoadEndpoint>();
        services.AddSingleton<LoadingReport>();
        services.AddLoop<LoadKeeper>("loaded images", keeper => keeper.RunAsync);
        services.AddLoop<CopyWorker>("copies of loaded images", worker => worker.RunAsync);
    }
}
