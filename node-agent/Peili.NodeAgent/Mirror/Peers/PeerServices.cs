using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Peers.Security;

namespace Peili.NodeAgent.Mirror.Peers;

/// <summary>The other agents: the overlay that finds them, the client that calls them, and mutual TLS.</summary>
internal static class PeerServices
{
    public static void AddPeers(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<PeerClient>();
        if (options.Tls is not null)
        {
            services.AddSingleton(options.Tls);
            services.AddSingleton<CredentialsSource>();
            services.AddSingleton<Refusals>();
            services.AddSingleton<ProvenConnections>();
            services.AddSingleton<MutualTls>();
            services.AddJob<CredentialsSource>("certificate watch", credentials => credentials.RunAsync);
        }

        services.AddSingleton<ClusterKeysFile>();
        services.AddSingleton<Seeds>();
        services.AddSingleton<OverlayStateFile>();
        services.AddSingleton<BulkClient>();
        services.AddSingleton<BulkEndpoint>();
        services.AddRoute<BulkEndpoint>(Listener.Peer, request => request.Path == BulkEndpoint.Path, bulk => bulk.HandleAsync);
        services.AddSingleton<ClusterOverlay>();
        services.AddAlias<IOverlayHost, ClusterOverlay>();
        services.AddVitalJob<ClusterOverlay>("overlay", overlay => overlay.RunAsync);
        services.AddJob<ClusterOverlay>("overlay upkeep", overlay => overlay.FollowAsync);
        services.AddSingleton<OtherMembers>(provider => () => provider.GetRequiredService<ClusterOverlay>().Others);
        services.AddSingleton<MemberAddresses>();
        services.AddSingleton<Announcer>();
        services.AddJob<Announcer>("announcements", announcer => announcer.RunAsync);
    }
}
