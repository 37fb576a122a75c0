namespace Peili.Kubectl.Workloads;

/// <summary>A template of pods or of Jobs.</summary>
internal sealed record WorkloadTemplate(WorkloadSpec? Spec);
