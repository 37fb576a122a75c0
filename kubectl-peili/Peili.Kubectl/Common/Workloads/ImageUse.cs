namespace Peili.Kubectl.Common.Workloads;

/// <summary>An image of a pod.</summary>
/// <param name="Container">The container or volume that uses it.</param>
/// <param name="Image">Its name, as the pod has it.</param>
/// <param name="PullPolicy">Its pull policy; null for the default.</param>
/// <param name="IsVolume">True for an image volume.</param>
internal sealed record ImageUse(string Container, string Image, string? PullPolicy = null, bool IsVolume = false);
