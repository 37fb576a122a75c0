using System.Diagnostics.CodeAnalysis;
using Peili.Hosting;

namespace Peili.Operator.Cluster.Controllers;

/// <summary>Lets each folder add its controller.</summary>
internal static class ControllerServices
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>Adds a controller, its queue and its watches.</summary>
    /// <param name="services">The operator's services.</param>
    /// <param name="name">The label <c>controller</c> of its metrics.</param>
    /// <param name="workers">The number of concurrent reconciles.</param>
    public static void AddController<
        [DynamicallyAccessedMembers(Constructors)] TController,
        [DynamicallyAccessedMembers(Constructors)] TWatches>(this IServiceCollection services, string name, int workers)
        where TController : class
        where TWatches : class, IControllerWatches
    {
        services.AddSingleton<TController>();
        services.AddSingleton<IControllerWatches, TWatches>();
        services.AddSingleton(provider => new ControllerQueue<TController>(
            name, workers, provider.GetRequiredService<ClusterCache>(), provider.GetRequiredService<TimeProvider>()));
        services.AddAlias<ControllerQueue, ControllerQueue<TController>>();
    }
}
