using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Status.Metrics;
using Peili.NodeAgent.Status.Operations;

namespace Peili.NodeAgent.Status;

/// <summary>The agent's reports: status and probes on loopback, metrics, and the methods that the operator calls.</summary>
internal static class StatusServices
{
    public static void AddStatus(this IServiceCollection services, AgentOptions options)
    {
        AddOperations(services);
        AddMetrics(services, options);
        AddControl(services);
    }

    private static void AddOperations(IServiceCollection services)
    {
        services.AddSingleton<Readiness>();
        services.AddSingleton<NodeHealth>();
        services.AddAlias<IMetricsSource, NodeHealth>();
        services.AddSingleton<Holders>();
        services.AddSingleton<OverlayReport>();
        services.AddSingleton<RelayRoles>();
        services.AddSingleton<StatusReport>();
        services.AddSingleton<OperationsEndpoint>();
        services.AddDefaultRoute<OperationsEndpoint>(Listener.Operations, endpoint => endpoint.HandleAsync);
    }

    private static void AddMetrics(IServiceCollection services, AgentOptions options)
    {
        services.AddSingleton<AgentMetrics>();
        services.AddSingleton<MetricsEndpoint>();
        services.AddDefaultRoute<MetricsEndpoint>(Listener.Metrics, endpoint => endpoint.HandleAsync);
        if (options.MetricsFiles is { Token: not null } or { Certificate: not null })
        {
            services.AddSingleton(options.MetricsFiles);
            services.AddSingleton<MetricsCredentials>();
            services.AddJob<MetricsCredentials>("metrics credentials watch", credentials => credentials.RunAsync);
        }
    }

    private static void AddControl(IServiceCollection services)
    {
        services.AddSingleton<IStatusSource, ByteReport>();
        services.AddSingleton<NodeStatus>();
        services.AddSingleton<NodeControl>();
        services.AddSingleton<ControlEndpoint>();
        services.AddSingleton(provider =>
        {
            var endpoint = provider.GetRequiredService<ControlEndpoint>();
            return new Route(Listener.Peer, endpoint.Has, endpoint.HandleAsync);
        });
        services.AddSingleton<ChangeTeller>();
        services.AddJob<ChangeTeller>("status changes", teller => teller.RunAsync);
    }
}
