namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>The limits of <see cref="NodeDisk"/> do not allow a write.</summary>
internal sealed class NoRoomException(string message) : IOException(message)
{
    /// <summary>The bytes that were to be written; null if they are unknown.</summary>
    public long? NeededBytes { get; init; }

    /// <summary>True if a copy of a loaded image would fit if a drain waited for it.</summary>
    public bool FitsInDrain { get; init; }
}
