using Peili.Overlay.Directory;

namespace Peili.Overlay.Core;

/// <summary>One lookup on its way.</summary>
internal sealed class LookupOperation(DirectoryKey key, Trackers trackers, bool isThorough, long start, Action<LookupResult> done)
{
    public DirectoryKey Key { get; } = key;

    /// <summary>In the order of asking: live ones that UDP reaches first.</summary>
    public Trackers Trackers { get; } = trackers;

    /// <summary>Members are asked directly even if the trackers are sure, and avoided members count.</summary>
    public bool IsThorough { get; } = isThorough;

    public long Start { get; } = start;

    /// <summary>The end of the current step, in ticks. An earlier timer belongs to a step that is over.</summary>
    public long NextAt { get; set; }

    public uint Number { get; init; }

    public Action<LookupResult> Done { get; } = done;

    /// <summary>When each tracker was asked, in ticks; its count is how many were.</summary>
    public long[] AskedAt { get; } = new long[PlacementRule.Replicas];

    public int Asked { get; set; }

    /// <summary>Bits of the trackers that have answered.</summary>
    public int Answered { get; set; }

    /// <summary>Trackers that were sure that nobody has it.</summary>
    public int Sure { get; set; }

    /// <summary>True if two trackers, or the only one, are sure that nobody has the key.</summary>
    public bool IsAbsent => Sure > 0 && Sure >= Math.Min(2, Trackers.Count);

    /// <inheritdoc cref="LookupResult.IsHolderLeftOut"/>
    public bool IsHolderLeftOut { get; set; }

    /// <summary>Silent trackers were asked a second time.</summary>
    public bool IsRepeated { get; set; }

    /// <summary>How often members were asked directly.</summary>
    public int DirectRounds { get; set; }

    public bool IsDirect => DirectRounds > 0;

    /// <summary>True once a tracker other than this member has responded.</summary>
    public bool HasResponse { get; set; }

    /// <summary>True if there are other live members, and all were asked directly.</summary>
    public bool HasAskedAll { get; set; }

    /// <summary>Members asked directly that have not answered.</summary>
    public HashSet<int> DirectOpen { get; set; } = [];
}
