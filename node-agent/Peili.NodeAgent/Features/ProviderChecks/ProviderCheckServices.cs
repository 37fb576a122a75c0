using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ProviderChecks;

/// <summary>Provider checks: a pod without secrets tests whether kubelet's credential provider can pull a repository.</summary>
internal static class ProviderCheckServices
{
    public static void AddProviderChecks(this IServiceCollection services, AgentOptions options)
    {
        // With Refuse, no grant admits a pull.
        if (!options.UsesGrants || options.PrivateImages == PrivateImages.Refuse)
        {
            return;
        }

        services.AddSingleton(new KubeletProcess("/proc"));
        services.AddSingleton<IStatusSource, DueChecks>();
        services.AddSingleton<CheckControl>();
        services.AddSingleton(provider => provider.GetRequiredService<CheckControl>().BeginMethod);
        services.AddSingleton(provider => provider.GetRequiredService<CheckControl>().EndMethod);
    }
}
