namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>The uses of containerd's disk, in the order in which they give up space. <see cref="NodeDisk"/> has the limits.</summary>
internal enum DiskUse
{
    /// <summary>Images that are unpacked before their pull. Their loss only makes that pull slower.</summary>
    StagedImages,

    /// <summary>Kept layers of images that no container, pin or ImageSet uses. Other nodes may still need them.</summary>
    UnusedLayers,

    /// <summary>Kept and filled layers of the other images.</summary>
    LayersInUse,

    /// <summary>Copies of loaded images. No registry has them, so they never give up space. New ones are refused instead.</summary>
    LoadedImages,
}
