using Peili.Containerd.Unpacking;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>
/// containerd's snapshots, and the pulls that compete for them. The tests on virtual time script them. The methods throw
/// <see cref="Grpc.Core.RpcException"/> if containerd fails.
/// </summary>
internal interface IUnpacker
{
    /// <summary>Lazy snapshotters unpack nothing, and most others keep their data where the agent cannot measure it.</summary>
    const string Snapshotter = "overlayfs";

    /// <summary>Returns the name of the snapshotter that kubelet's pulls use; null if it is unknown.</summary>
    Task<string?> FindSnapshotterAsync(CancellationToken cancellationToken);

    /// <summary>Returns true if the layer's snapshot exists. Only a lease keeps it so.</summary>
    Task<bool> IsUnpackedAsync(ImageLayer layer, CancellationToken cancellationToken);

    /// <summary>Returns the disk space of the layer's snapshot in any snapshotter; null if there is no snapshot.</summary>
    Task<long?> MeasureAsync(string snapshotter, ImageLayer layer, CancellationToken cancellationToken);

    /// <summary>Unpacks a layer of the content store onto its parent's snapshot. Returns the disk space of the new snapshot.</summary>
    /// <exception cref="InvalidDataException">The layer does not have its diffID.</exception>
    Task<long> UnpackAsync(ImageLayer layer, string lease, CancellationToken cancellationToken);

    /// <summary>Completes when no pull runs.</summary>
    Task WaitForPullsAsync(CancellationToken cancellationToken);
}
