using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>How this node takes part in cold starts, and how much it gives to others.</summary>
internal sealed record RelayOptions
{
    private const long DefaultMinRate = 256 * 1024;

    private static readonly TimeSpan s_defaultWait = TimeSpan.FromSeconds(2);

    /// <summary>False with --relay=off: this node neither streams from those that are fetching, nor is streamed from while it fetches.</summary>
    public bool IsOn { get; init; } = true;

    /// <summary>The value of --relay-wait. The engine reads <see cref="MaxTotalWait"/> and <see cref="MaxRelayDelay"/>.</summary>
    public TimeSpan Wait { get; init; } = s_defaultWait;

    /// <summary>The limit of all waiting of a pull, also for a live origin; null for none. Only a wait below the default sets it.</summary>
    public TimeSpan? MaxTotalWait => Wait < s_defaultWait ? Wait : null;

    /// <summary>The time that a pull may lose to nodes that are still downloading. Only a wait above the default changes it.</summary>
    public TimeSpan MaxRelayDelay =>
        TimeSpan.FromTicks(Math.Clamp(Wait.Ticks, TransferTiming.MaxDelay.Ticks, TransferTiming.MaxHeaderDelay.Ticks));

    /// <summary>The value of --relay-min-rate. The engine reads <see cref="MinExpectedRate"/> and <see cref="MinOriginRate"/>.</summary>
    public long MinRate { get; init; } = DefaultMinRate;

    /// <summary>Bytes a second that are expected of another node, even if the registry gives less. Below them it loses time.</summary>
    public long MinExpectedRate => MinRate;

    /// <summary>
    /// Bytes a second below which an origin's child asks to download too; 0 for no such limit. The default does not set it: a thin
    /// uplink is below that rate, and every node would get as little.
    /// </summary>
    public long MinOriginRate => MinRate == DefaultMinRate ? 0 : MinRate;

    /// <summary>The most bytes a second sent to other nodes; null for as many as there are.</summary>
    public long? UploadRate { get; init; }

    /// <summary>How many blobs are streamed to other nodes at once.</summary>
    public int Uploads { get; init; } = Admission.DefaultMostUploads;
}
