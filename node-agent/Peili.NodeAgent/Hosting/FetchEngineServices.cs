using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Placing;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Transfers;
using Peili.NodeAgent.Upstream;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Hosting;

/// <summary>The services that move blobs between nodes. The tests on virtual time run exactly these.</summary>
internal static class FetchEngineServices
{
    /// <summary>
    /// Adds the engine. It reaches the world only through <see cref="TimeProvider"/>, <see cref="PeerClient"/>,
    /// <see cref="IOverlayHost"/>, <see cref="IRegistryHealth"/>, <see cref="ILocalContainerd"/> and <see cref="ILocalContent"/>.
    /// </summary>
    public static void AddFetchEngine(this IServiceCollection services, RelayOptions options)
    {
        services.AddSingleton<PeerHealth>();
        services.AddSingleton<IPeerLocator, OverlayLocator>();
        services.AddSingleton<TransferStatistics>();
        services.AddSingleton<BlobSender>();
        services.AddSingleton<PeerOpener>();
        services.AddSingleton<PullTable>();
        services.AddSingleton<PullRetries>();
        services.AddSingleton<FetchServices>();
        services.AddSingleton<WrongContent>();
        services.AddSingleton<BufferedRelay>();
        services.AddSingleton<MemoryBudget>();
        services.AddSingleton<StreamingRelay>();
        services.AddSingleton<RefusalCheck>();
        services.AddSingleton<Salvage>();
        services.AddSingleton<BlobRelay>();
        services.AddSingleton<PeerBlobs>();
        services.AddSingleton<RelayCounters>();
        services.AddSingleton<BlobSessions>();
        services.AddSingleton<BackgroundSessions>();
        services.AddSingleton<IngestFollower>();
        services.AddSingleton<GrowingSender>();
        services.AddSingleton<RelayServer>();
        services.AddSingleton(new FetchPolicy(options));
        services.AddSingleton(provider => new UploadRate(options.UploadRate, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(new Admission(options.Uploads));
    }
}
