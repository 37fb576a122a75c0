using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>Bootstrap: serves the sandbox image and the agent's image to new nodes, which have no agent yet.</summary>
internal static class BootstrapServices
{
    public static void AddBootstrap(this IServiceCollection services, BootstrapOptions? options)
    {
        if (options is null)
        {
            return;
        }

        services.AddSingleton(options);
        services.AddSingleton<IRegistryBlobs, RegistryBlobs>();
        services.AddSingleton<BootstrapLayers>();
        services.AddReconciler<BootstrapLayers, PulledImage>("bootstrap layers");
        services.AddSingleton<IStatusSource, BootstrapStatus>();

        services.AddSingleton<BootstrapSources>();
        services.AddSingleton<BootstrapCatalog>();
        services.AddSingleton<BootstrapEndpoint>();
        services.AddDefaultRoute<BootstrapEndpoint>(Listener.Bootstrap, endpoint => endpoint.HandleAsync);
    }
}
