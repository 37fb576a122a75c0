namespace Peili.Overlay.ColdStart;

/// <summary>One member's part in the fetch of a blob, as a tracker knows it.</summary>
internal sealed class Participant(ulong member, uint ordinal)
{
    /// <summary>The hash of its name: it survives the agent's restart.</summary>
    public ulong Member { get; } = member;

    /// <summary>Its place among those that have asked.</summary>
    public uint Ordinal { get; } = ordinal;

    /// <summary>The hash of its zone.</summary>
    public ulong Zone { get; init; }

    /// <summary>True if its last request refused sources in other zones.</summary>
    public bool InZoneOnly { get; set; }

    /// <summary>The member that asked directly before it, if both are among the first of one zone; otherwise null.</summary>
    public Participant? Predecessor { get; init; }

    /// <summary>True once it holds the blob, and takes part no longer.</summary>
    public bool HasFinished { get; set; }

    public bool IsOrigin { get; set; }

    /// <summary>True for an origin that its child has left for upstream. It gets no children while there is another source.</summary>
    public bool IsDemoted { get; set; }

    /// <summary>True if a zone's last origin has left since it asked to escape. Its measured rate may include a stall.</summary>
    public bool HasLostOrigin { get; set; }

    /// <summary>The request it was answered last.</summary>
    public ulong Request { get; set; }

    /// <summary>How many bytes it had when it was last heard of.</summary>
    public long Mark { get; set; }

    /// <summary>How many it had when it became an origin, or when another origin was left as too slow, whichever was later.</summary>
    public long MarkBefore { get; set; }

    /// <summary>In ticks.</summary>
    public long HeardAt { get; set; }

    /// <summary>When it first asked, in ticks.</summary>
    public long JoinedAt { get; init; }

    /// <summary>When it last said that its source is lost, in ticks; 0 for never.</summary>
    public long LostAt { get; set; }

    /// <summary>When it was told of a small blob's holders, in ticks; 0 for not.</summary>
    public long ToldAt { get; set; }

    /// <summary>The question that it waits for the answer of; null when it does not wait.</summary>
    public OpenQuestion? Waiting { get; set; }
}
