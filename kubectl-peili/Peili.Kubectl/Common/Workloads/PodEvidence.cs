namespace Peili.Kubectl.Common.Workloads;

/// <summary>The source of a workload's images. Higher values are less certain.</summary>
internal enum PodEvidence
{
    /// <summary>A new pod, as the API server admitted it in a dry run.</summary>
    DryRun,

    /// <summary>A real pod. Admission may have changed since.</summary>
    Pod,

    /// <summary>Only the template. Admission may add and rename images.</summary>
    Template,
}
