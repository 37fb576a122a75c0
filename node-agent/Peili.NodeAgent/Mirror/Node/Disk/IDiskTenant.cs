namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>A part of the agent that uses disk space, and releases it when <see cref="NodeDisk"/> asks.</summary>
internal interface IDiskTenant
{
    /// <summary>Its place in the order of release: the first of its uses.</summary>
    DiskUse Use { get; }

    /// <summary>False while it has nothing to release.</summary>
    bool UsesSpace { get; }

    /// <summary>The bytes that it releases in any case before a loaded image reaches its limit.</summary>
    long EvictableBytes => 0;

    /// <summary>Releases what exceeds its limits, and waits until the space is free. It logs its own failures.</summary>
    Task ReleaseExcessAsync(CancellationToken cancellationToken);
}
