using Peili.Hosting;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Mirror.Budget;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Features.Delivery;

/// <summary>Delivery: copies Peili's own images to nodes that cannot pull them.</summary>
internal static class DeliveryServices
{
    public static void AddDelivery(this IServiceCollection services)
    {
        services.AddSingleton<SandboxImages>();
        services.AddSingleton<AgentPodWaker>();
        services.AddSingleton<ImageCopier>();
        services.AddSingleton<IEvictionGate, DeliveryGate>();

        // Each copy passes through the API server twice, so few run at once.
        // A node whose kubelet hangs occupies a worker until the node is marked unreachable, or for two minutes.
        services.AddController<DeliveryController, DeliveryWatches>("delivery", workers: 8);
        services.AddAlias<IAgentImageSource, DeliveryController>();
    }
}
