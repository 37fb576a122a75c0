namespace Peili.Kubectl.Workloads;

/// <summary>An image of a pod.</summary>
/// <param name="Container">The container or volume that uses it.</param>
/// <param name="Image">Its name, as the pod has it.</param>
/// <param name="IsNeverPulled">True if its pull policy is Never.</param>
internal sealed record ImageUse(string Container, string Image, bool IsNeverPulled);
