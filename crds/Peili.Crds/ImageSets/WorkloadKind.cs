namespace Peili.Crds;

/// <summary>The kinds of workloads that an ImageSet can select.</summary>
public enum WorkloadKind
{
    /// <summary>Deployments.</summary>
    Deployment,

    /// <summary>StatefulSets.</summary>
    StatefulSet,

    /// <summary>DaemonSets.</summary>
    DaemonSet,

    /// <summary>CronJobs.</summary>
    CronJob,
}
