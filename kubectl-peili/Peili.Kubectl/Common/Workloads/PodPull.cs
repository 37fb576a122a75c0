namespace Peili.Kubectl.Common.Workloads;

/// <summary>A pod that got its images with the pull secrets of a workload.</summary>
/// <param name="Uid">The pod's UID.</param>
/// <param name="Time">The time at which it had its images; null if that is unknown.</param>
/// <param name="Image">The one image for which it counts; null for all images of the workload.</param>
internal sealed record PodPull(string? Uid, DateTimeOffset? Time, string? Image = null);
