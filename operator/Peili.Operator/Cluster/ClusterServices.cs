using Peili.Flavors;
using Peili.Hosting;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster;

/// <summary>The operator's view of the cluster: the cached objects, all writes, and the reports of the agents.</summary>
internal static class ClusterServices
{
    /// <summary>A node is 10 to 30 kB, with its images; all kinds are listed at the same time.</summary>
    private const int PageSize = 100;

    public static void AddCluster(this IServiceCollection services, OperatorOptions options, ClusterConfiguration configuration)
    {
        services.AddSingleton(provider => new ApiClient(
            configuration,
            new ApiClientOptions
            {
                UserAgent = ClusterWriter.FieldManager,
                PageSize = PageSize,
                ConfirmsRefusals = true,
                Answered = provider.GetRequiredService<OperatorMeter>().CountRequest,
            }));
        services.AddSingleton<FailureLog>();
        services.AddSingleton(provider =>
            new ClusterCache(provider.GetRequiredService<ApiClient>(), options, provider.GetRequiredService<FailureLog>()));
        services.AddVitalJob<ClusterCache>("informers", cache => cache.RunAsync);
        services.AddSingleton(provider => new EventRecorder(
            provider.GetRequiredService<ApiClient>(),
            new EventRecorderOptions
            {
                Controller = "peili.dev/operator",
                Instance = options.Identity,
                Failed = provider.GetRequiredService<FailureLog>().Recorded,
            }));
        services.AddJob<EventRecorder>("events", events => events.RunAsync);

        services.AddSingleton(_ => FlavorCatalog.BuiltIn);
        services.AddSingleton<Refusals>();
        services.AddSingleton<ReconcileFailures>();
        services.AddSingleton<ClusterWriter>();
        services.AddSingleton<AppliedObjects>();
        services.AddSingleton<ControllerRunner>();
        services.AddSingleton<AgentAddresses>();
        services.AddSingleton<AgentReports>();
        services.AddSingleton<RunningAgents>();
        services.AddSingleton<UsedRegistries>();
        services.AddSingleton<ClusterBytes>();
        services.AddAlias<IMetricsSource, ClusterBytes>();
        services.AddSingleton<AgentPoller>();
    }
}
