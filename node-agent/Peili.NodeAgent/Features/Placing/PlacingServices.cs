using Peili.Hosting;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>The way in which ImageSets, loaded images and bootstrap put an image on this node without a pull.</summary>
internal static class PlacingServices
{
    /// <summary>The tests on virtual time replace <see cref="INodeStore"/> and <see cref="IPeerBlobs"/>.</summary>
    public static void AddPlacing(this IServiceCollection services)
    {
        services.AddSingleton<INodeStore, NodeStore>();
        services.AddSingleton<PeerBlobs>();
        services.AddAlias<IPeerBlobs, PeerBlobs>();
        services.AddSingleton<BlobFetcher>();
    }

    /// <summary>Runs the reconciler on a feature's list of wanted images.</summary>
    public static void AddReconciler<TList, TImage>(this IServiceCollection services, string name)
        where TList : ImageList<TImage>
        where TImage : WantedImage =>
        services.AddJob<IServiceProvider>(name, provider => new ImageReconciler<TImage>(
            name,
            provider.GetRequiredService<TList>(),
            provider.GetRequiredService<INodeStore>(),
            provider.GetRequiredService<FailureTable>(),
            provider.GetRequiredService<TimeProvider>()).RunAsync);
}
