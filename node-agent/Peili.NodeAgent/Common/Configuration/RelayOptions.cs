using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>How this node takes part in cold starts, and how much it gives to others.</summary>
internal sealed record RelayOptions
{
    /// <summary>Bytes a second by which an origin may miss the minimum rate. Behind a thin uplink, no node would get more.</summary>
    private const long OriginTolerance = 256 * 1024;

    /// <summary>False with --relay=off: this node neither streams from those that are fetching, nor is streamed from while it fetches.</summary>
    public bool IsOn { get; init; } = true;

    /// <summary>The value of --relay-wait. The engine reads <see cref="MaxRelayDelay"/>.</summary>
    public TimeSpan Wait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time that a pull may lose to nodes that are still downloading.</summary>
    /// <remarks>The search for holders shares this time, and must end before containerd stops waiting for headers.</remarks>
    public TimeSpan MaxRelayDelay =>
        TimeSpan.FromTicks(Math.Clamp(Wait.Ticks, TransferTiming.MaxDelay.Ticks, TransferTiming.MaxHeaderDelay.Ticks));

    /// <summary>Bytes a second that are expected of another node, even if the registry gives less. Below them it loses time.</summary>
    public long MinRate { get; init; } = 256 * 1024;

    /// <summary>Bytes a second below which an origin's child asks to download too; 0 for no such limit.</summary>
    public long MinOriginRate => Math.Max(MinRate - OriginTolerance, 0);

    /// <summary>The most bytes a second sent to other nodes; null for as many as there are.</summary>
    public long? UploadRate { get; init; }

    /// <summary>How many blobs are streamed to other nodes at once.</summary>
    public int Uploads { get; init; } = Admission.DefaultMostUploads;
}
