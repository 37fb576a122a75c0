using Peili.Operator.Cluster.Controllers;

namespace Peili.Operator.Features.ProviderChecks;

/// <summary>Provider checks: a pod without secrets tests whether kubelet's credential provider can pull a repository.</summary>
internal static class ProviderCheckServices
{
    public static void AddProviderChecks(this IServiceCollection services)
    {
        services.AddSingleton<CheckPodRunner>();
        services.AddSingleton<IControllerWatches, ProviderCheckQueue>();
    }
}
