using System.Collections.ObjectModel;
using Peili.AgentApi;
using Peili.Hosting;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Features.Page;

/// <summary>The cluster's web page.</summary>
internal static class PageServices
{
    public static void AddPage(this IServiceCollection services, OperatorOptions options)
    {
        services.AddSingleton<RecentProblems>();
        services.AddAlias<ILoggerProvider, RecentProblems>();
        services.AddSingleton<ReadCluster>(provider => () =>
            ClusterView.Of(provider.GetRequiredService<ClusterCache>(), provider.GetRequiredService<AgentReports>()));
        services.AddSingleton<OperatorPage>();

        services.AddSingleton<SavingsHistory>();
        services.AddSingleton<SavingsStore>();
        services.AddJob<SavingsStore>("savings", savings => savings.RunAsync);

        services.AddSingleton<ReadAgents>(provider => () =>
            provider.GetRequiredService<OperatorCredentials>().Follow(provider.GetRequiredService<ClusterCache>(), options.Namespace)
                ? provider.GetRequiredService<AgentAddresses>().All
                : ReadOnlyDictionary<string, AgentEndpoint>.Empty);
        services.AddSingleton<ColdStartWatch>();
        services.AddSingleton<ReadColdStarts>(provider => provider.GetRequiredService<ColdStartWatch>().Look);
        services.AddJob<ColdStartWatch>("cold starts", watch => watch.RunAsync);
    }
}
