namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>An image of a workload's pods, under the name that admission gave it.</summary>
/// <param name="Reference">The reference.</param>
/// <param name="RunSince">When a pod was first seen to have run it; null if none has.</param>
internal readonly record struct PodImage(string Reference, DateTimeOffset? RunSince);
