using Peili.NodeAgent.Peers;

namespace Peili.NodeAgent.Fetching;

/// <summary>A part of a blob that one node sends into a <see cref="FetchWindow"/>.</summary>
/// <param name="start">Offset in the blob of its first byte.</param>
/// <param name="end">Offset after the last one.</param>
/// <param name="sender">Who sends it.</param>
internal sealed class Stretch(long start, long end, Peer sender)
{
    public long Start { get; } = start;

    public long End { get; set; } = end;

    public Peer Sender => sender;

    /// <summary>True if another node failed to send it.</summary>
    public bool IsTakenOver { get; init; }

    /// <summary>Offset after the last byte that is there.</summary>
    public long Filled { get; set; } = start;

    /// <summary>Whether somebody is filling it.</summary>
    public bool IsOpen { get; set; } = true;
}
