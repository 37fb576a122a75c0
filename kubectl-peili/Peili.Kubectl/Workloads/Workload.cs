namespace Peili.Kubectl.Workloads;

/// <summary>Something that starts pods.</summary>
/// <param name="Namespace">Its namespace; empty for the sandbox.</param>
/// <param name="Kind">The kind of its top controller, or Pod.</param>
/// <param name="Name">Its name.</param>
/// <param name="Placement">The nodes on which its pods may run.</param>
/// <param name="Images">The images that its pods need.</param>
internal sealed record Workload(string Namespace, string Kind, string Name, Placement Placement, IReadOnlyList<ImageUse> Images);
