using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Loaded images: receives uploads, keeps copies, and resolves names that no registry has.</summary>
internal static class LoadedImageServices
{
    public static void AddLoadedImages(this IServiceCollection services)
    {
        services.AddSingleton<LoadedNames>();
        services.AddSingleton<HeldCopies>();
        services.AddSingleton<LoadingRoom>();
        services.AddSingleton<ImageCollector>();
        services.AddSingleton<OriginalNames>();
        services.AddSingleton<LoadKeeper>();
        services.AddSingleton<LoadedCopies>();
        services.AddReconciler<LoadedCopies, WantedCopy>("loaded images");

        services.AddSingleton<LoadEndpoint>();
        services.AddRoute<LoadEndpoint>(Listener.Operations, LoadEndpoint.Has, endpoint => endpoint.HandleAsync);
        services.AddSingleton<IOperationsRoutes, RoomEndpoint>();
        services.AddSingleton<IStatusSource, LoadingReport>();
        services.AddSingleton(provider => CreateLoadMethod(provider.GetRequiredService<LoadKeeper>()));
        services.AddSingleton(provider =>
            new ReleaseStep("the pins of loaded images", provider.GetRequiredService<LoadKeeper>().ReleaseAllAsync));
    }

    private static ControlMethod CreateLoadMethod(LoadKeeper keeper) =>
        new(AgentMethods.Load, AgentMethods.MaxLoadRequest, async body => await keeper.LoadAsync(LoadRequest.Parser.ParseFrom(body)));
}
