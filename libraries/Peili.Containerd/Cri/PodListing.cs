namespace Peili.Containerd.Cri;

/// <summary>The pods of a node at one moment.</summary>
/// <param name="Containers">All containers by their IDs, running or not.</param>
/// <param name="ReadyPods">The UIDs of the pods that have a ready sandbox.</param>
public sealed record PodListing(IReadOnlyDictionary<string, PodContainer> Containers, IReadOnlySet<string> ReadyPods);
