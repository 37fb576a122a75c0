using Peili.AgentApi;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Mirror.Budget;
using Peili.Operator.Mirror.Installation;
using Peili.Operator.Mirror.Nodes;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Mirror;

/// <summary>The controllers that turn a RegistryMirror into agents on nodes.</summary>
internal static class MirrorServices
{
    /// <summary>An agent that waits for its disk is given this long for an answer.</summary>
    private static readonly TimeSpan s_agentTimeout = TimeSpan.FromSeconds(10);

    public static void AddMirror(this IServiceCollection services)
    {
        services.AddSingleton<OperatorCredentials>();
        services.AddSingleton(provider => new AgentClient(
            provider.GetRequiredService<OperatorCredentials>().ForAgents, provider.GetRequiredService<TimeProvider>(), s_agentTimeout));
        services.AddController<InstallationController, InstallationWatches>("installation", workers: 1);
        services.AddController<BudgetController, BudgetWatches>("budget", workers: 1);

        services.AddSingleton<Remediation>();
        services.AddSingleton<MissingPods>();
        services.AddSingleton<OperatorPullSecrets>();
        services.AddSingleton<MirrorAgents>();
        services.AddSingleton<MirrorDefinition>();
        services.AddSingleton<ServeMigration>();
        services.AddSingleton<MirrorObserver>();
        services.AddSingleton<MirrorStatusWriter>();
        services.AddController<MirrorController, MirrorWatches>("mirror", workers: 1);

        services.AddSingleton<NodeAssignments>();
        services.AddSingleton<NodeRegistrations>();
        services.AddSingleton<StartupPoller>();
        services.AddSingleton<StartupReadiness>();
        services.AddSingleton<StartupTaint>();
        services.AddController<StartupController, StartupWatches>("startup", workers: 16);

        services.AddSingleton<NodeCleanup>();
        services.AddSingleton<NodeHandover>();
        services.AddSingleton<MissingResolvConf>();
        services.AddSingleton<NodeReassignment>();
        services.AddSingleton<NodeStatusWriter>();
        services.AddController<NodeController, NodeWatches>("node", workers: 16);
    }
}
