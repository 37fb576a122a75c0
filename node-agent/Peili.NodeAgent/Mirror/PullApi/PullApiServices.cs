using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.PullApi.Lists;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>The pull API, where every pull begins: for this node's containerd, and for other agents.</summary>
internal static class PullApiServices
{
    public static void AddPullApi(this IServiceCollection services, AgentOptions options)
    {
        services.AddRegistryAccess(options);
        services.AddSingleton<RegistryPortTls>();
        services.AddSingleton<RequestCounters>();
        services.AddSingleton<ContainerdAnswers>();
        services.AddSingleton<RefusedPulls>();
        services.AddSingleton<LastPulls>();
        services.AddSingleton<PullReports>();
        services.AddSingleton<NameResolution>();
        services.AddSingleton<Starvation>();
        services.AddSingleton<LeftRequests>();
        services.AddSingleton<NamedPulls>();
        services.AddSingleton<AdoptedTags>();
        services.AddSingleton<LocalTags>();
        services.AddSingleton<WithheldContent>();
        services.AddSingleton<TagSelection>();
        services.AddSingleton<SelectDigest>(provider => provider.GetRequiredService<TagSelection>().SelectBestAsync);
        services.AddSingleton<ITagHolders, TagHolders>();
        services.AddSingleton<TagArbiter>();
        services.AddRoute<TagArbiter>(Listener.Peer, TagArbiter.Has, arbiter => arbiter.HandleAsync);
        services.AddSingleton<ReferrerIndex>();
        services.AddSingleton<ListEndpoint>();

        services.AddSingleton<RegistryEndpoint>();
        services.AddSingleton<RunningPullRequests>();
        services.AddDefaultRoute<RunningPullRequests>(Listener.Registry, requests => requests.HandleAsync);
        services.AddSingleton<PeerEndpoint>();
        services.AddDefaultRoute<PeerEndpoint>(Listener.Peer, endpoint => endpoint.HandleAsync);
    }
}
