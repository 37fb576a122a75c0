namespace Peili.Overlay;

/// <summary>What a member says of itself.</summary>
public enum MemberStatus
{
    /// <summary>New: no seed has answered it, so it is no tracker yet.</summary>
    Warming = 0,

    /// <summary>It tracks its slots.</summary>
    Ready = 1,

    /// <summary>It is going: offer nothing of it.</summary>
    Leaving = 2,

    /// <summary>What agents up to 0.9.0 say for some seconds before <see cref="Ready"/>. It means the same.</summary>
    Returning = 3,
}
