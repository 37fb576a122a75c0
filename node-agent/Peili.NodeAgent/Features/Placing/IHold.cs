namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// Protects the blobs of one image from containerd's garbage collection. There are three ways:
/// <code>
/// hold        used by               ends
/// LabelHold   filling, bootstrap    with the image, or when NodeDisk needs the space
/// LeaseHold   staging               with the pull, or when NodeDisk needs the space
/// PinHold     loading               when the operator withdraws the copy
/// </code>
/// </summary>
internal interface IHold
{
    /// <summary>The lease under which the blobs are written; null if there is none.</summary>
    string? Lease { get; }

    /// <summary>Holds blobs, whether they exist or not. A caller checks for them afterwards, so that what exists also stays.</summary>
    /// <exception cref="Mirror.Node.Disk.NoRoomException">They may not stay on the disk.</exception>
    Task AddAsync(IReadOnlyList<Descriptor> blobs, CancellationToken cancellationToken);
}
