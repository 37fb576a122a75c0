namespace Peili.Overlay.ColdStart;

/// <summary>How far an origin is.</summary>
public enum LeasePhase
{
    /// <summary>It has the role, and no byte has come yet.</summary>
    Assigned = 0,

    /// <summary>Bytes have come.</summary>
    Fetching = 1,

    /// <summary>It fetches no more, and has not the blob either.</summary>
    Released = 2,

    /// <summary>Released, because upstream sent no further byte.</summary>
    Failed = 3,
}
