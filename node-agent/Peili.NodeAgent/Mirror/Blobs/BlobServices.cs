using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs;

/// <summary>The transfer of blobs between nodes.</summary>
internal static class BlobServices
{
    public static void AddBlobs(this IServiceCollection services, AgentOptions options)
    {
        services.AddFetchEngine(options.Relay);
        services.AddJob<IngestFollower>("ingests", follower => follower.RunAsync);
        services.AddSingleton<ILocalContainerd, LocalContainerd>();
        services.AddSingleton<BeginLinkCount>(LinkCounters.OfThisNode.BeginCount);
        services.AddSingleton<INodeLoad>(provider => new NodeLoad(provider.GetRequiredService<TimeProvider>(), root: "/"));
        services.AddSingleton<GrowingBlobs>();
        services.AddSingleton<IngestLookup>(provider => provider.GetRequiredService<GrowingBlobs>().Find);
        services.AddSingleton<LocalContent>();
        services.AddAlias<ILocalContent, LocalContent>();
        services.AddSingleton<OwnCopies>();
        services.AddSingleton<DamagedBlobs>();
        services.AddJob<DamagedBlobs>("damage reports", blobs => blobs.RunAsync);
        services.AddRoute<OwnCopies>(Listener.Peer, OwnCopies.Has, copies => copies.HandleAsync);
        services.AddRoute<LinkTestEndpoint>(Listener.Peer, LinkTestEndpoint.Has, endpoint => endpoint.HandleAsync);
        services.AddSingleton<AllHolders>();
        services.AddSingleton<UpstreamBytes>();
        services.AddJob<UpstreamBytes>("upstream bytes", bytes => bytes.RunAsync);
    }

    /// <summary>
    /// Adds the part that the tests on virtual time run.
    /// It reaches the world only through <see cref="TimeProvider"/>, <see cref="PeerClient"/>, <see cref="INodeLoad"/>,
    /// <see cref="BeginLinkCount"/>, <see cref="IOverlayHost"/>, <see cref="IRegistryHealth"/>, <see cref="ILocalContainerd"/> and
    /// <see cref="ILocalContent"/>.
    /// </summary>
    public static void AddFetchEngine(this IServiceCollection services, RelayOptions options)
    {
        services.AddSingleton<PeerHealth>();
        services.AddSingleton<IPeerLocator, OverlayLocator>();
        services.AddSingleton<TransferStatistics>();
        services.AddSingleton<BlobSender>();
        services.AddSingleton<PeerOpener>();
        services.AddSingleton<SlowParents>();
        services.AddSingleton<LinkTests>();
        services.AddSingleton<LinkTestMeter>();
        services.AddSingleton<LinkTestEndpoint>();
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
        services.AddSingleton<RelayCounters>();
        services.AddSingleton<BlobSessions>();
        services.AddSingleton<Announcements>();
        services.AddSingleton<BackgroundSessions>();
        services.AddSingleton<IngestFollower>();
        services.AddSingleton<GrowingSender>();
        services.AddSingleton<RelayServer>();
        services.AddSingleton(new FetchPolicy(options));
        services.AddSingleton(provider => new UploadRate(options.UploadRate, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton(new Admission(options.Uploads));
    }
}
