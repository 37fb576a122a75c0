using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.PullApi.Lists;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>The pull API, where every pull begins: for this node's containerd, and for other agents.</summary>
internal static class PullApiServices
{
    public static void AddPullApi(this IServiceCollection services, AgentOptions options)
    {
        services.AddRegistryAccess(options);
        services.AddSingleton<RequestCounters>();
        services.AddSingleton<ContainerdAnswers>();
        services.AddSingleton<NameResolution>();
        services.AddSingleton<NamedPulls>();
        services.AddSingleton<AdoptedTags>();
        services.AddSingleton<LocalTags>();
        services.AddSingleton<WithheldContent>();
        services.AddSingleton<TagSelection>();
        services.AddSingleton<TagPoll>();
        services.AddSingleton<TagArbiter>();
        services.AddRoute<TagArbiter>(Listener.Peer, TagArbiter.Has, arbiter => arbiter.HandleAsync);
        services.AddSingleton<ReferrerIndex>();
        services.AddSingleton<ListEndpoint>();

        services.AddSingleton<RegistryEndpoint>();
        services.AddSingleton<RunningPullRequests>();
        services.AddDefaultRoute<RunningPullRequests>(Listener.Registry, requests => requests.HandleAsync);
        services.AddSingleton<PeerEndpoint>();
        services.AddDefaultRoute<PeerEndpoint>(Listener.Peer, endpoint => endpoint.HandleAsync);

        // The probes of AddNode and AddUpstream also arrive below this path, so their routes must be registered before this one.
        services.AddSingleton(new Route(Listener.Registry, IsReferral, PassAsync));
    }

    private static bool IsReferral(HttpRequest request) =>
        request.Path.StartsWithSegments(HostsTarget.ReferralPath, StringComparison.Ordinal);

    /// <summary>Sends containerd from the first host of an old hosts file on to the second, which is the agent itself.</summary>
    private static Task PassAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        http.Response.ContentLength = 0;
        return Task.CompletedTask;
    }
}
