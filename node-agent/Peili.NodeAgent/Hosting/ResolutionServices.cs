using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Registry;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Hosting;

/// <summary>The services that resolve the name of an image.</summary>
internal static class ResolutionServices
{
    public static void AddResolution(this IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<RegistryClient>();
        services.AddSingleton<ContainerdProbe>();
        services.AddSingleton<IHostProbe, HostProbe>();
        services.AddSingleton<UpstreamRoutes>();
        services.AddSingleton<KnownRegistries>();
        services.AddSingleton<HostSequence>();
        services.AddSingleton<FailedLogins>();
        services.AddSingleton<SilentMirrors>();
        services.AddSingleton<RegistryHealth>();
        services.AddSingleton<RegistryOnlyImages>();
        services.AddSingleton(new ResolutionPolicy(options.ResolveTags, options.PrivateImages));
        services.AddSingleton<AllHolders>();
        services.AddSingleton<Holdings>();
        services.AddSingleton<ProbePermits>();
        services.AddSingleton<CredentialChallenge>();
        services.AddSingleton<ManifestCheck>();
        services.AddSingleton<Resolver>();
        services.AddSingleton<Referrals>();
        services.AddSingleton<ReferralEndpoint>();
        services.AddSingleton<NameResolution>();
        services.AddSingleton<RegistryTags>();
        services.AddSingleton<KeptImages>();

        services.AddSingleton<CredentialHashes>();
        services.AddSingleton<GrantFiles>();
        services.AddSingleton<GrantStore>();
        services.AddSingleton<GrantExchange>();
        services.AddSingleton<GrantReader>();
        services.AddSingleton<GrantRecorder>();
        services.AddSingleton<GrantWriter>();
        services.AddSingleton<GrantStatistics>();
        services.AddSingleton<OldAgentGuard>();
    }
}
