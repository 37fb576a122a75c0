namespace Peili.Overlay.Wire;

/// <summary>Bounds on what is sent and on what is taken from a peer.</summary>
internal static class Limits
{
    /// <summary>A datagram, header and tag included: fits WireGuard's and Tailscale's smallest path (1,280 less their headers).</summary>
    public const int Datagram = 1_200;

    /// <summary>A bulk body, either way: a full view of 60,000 members is 7 MB.</summary>
    public const int Bulk = 16 * 1024 * 1024;

    /// <summary>Rows of news in a datagram; 1,200 bytes hold about 100.</summary>
    public const int NewsRows = 128;

    /// <summary>Keys in an announcement: 1,200 bytes hold so many when each sequence number takes its longest form, five bytes.</summary>
    public const int AnnouncedKeys = 30;

    /// <summary>Rows, sessions or slots in a bulk message: as many as a view has members.</summary>
    public const int BulkRows = Membership.MemberView.MaximumMembers;

    /// <summary>Holders in an answer.</summary>
    public const int Candidates = 3;

    /// <summary>Holders that an asker wants none of.</summary>
    public const int Avoided = 8;

    /// <summary>Full pushes and pulls served at once; more are sent elsewhere.</summary>
    public const int SyncsServed = 8;

    /// <summary>Other large answers that may be on their way at once; more are refused, and asked for again.</summary>
    public const int BulkServed = 32;
}
