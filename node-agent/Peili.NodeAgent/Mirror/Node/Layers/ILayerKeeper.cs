namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>The part of <see cref="LayerKeeper"/> that is needed to put images on the node.</summary>
internal interface ILayerKeeper
{
    /// <summary>Labels a manifest for layers that are to be written. Returns false if they would not stay.</summary>
    /// <exception cref="IOException">The file system cannot be measured.</exception>
    Task<bool> TryReserveAsync(Digest manifest, IEnumerable<Descriptor> layers, CancellationToken cancellationToken);

    /// <summary>Returns the bytes that kubelet would free by deleting all unused images.</summary>
    /// <param name="retained">Blobs that stay, even if only an unused image has them now.</param>
    /// <param name="cancellationToken">Cancels the calls to containerd.</param>
    Task<long> CountCollectableAsync(IEnumerable<Digest> retained, CancellationToken cancellationToken);
}
