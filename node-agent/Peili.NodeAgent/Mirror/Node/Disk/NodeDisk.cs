using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Disk;

/// <summary>
/// Owns containerd's disk: it decides who may write how much, and who gives up space first. With the default options:
/// <code>
/// use                  may fill the disk to    above that
/// staged images        69 %                    they are evicted, the last of the list first
/// unused kept layers   70 %                    they are released, the least recently served first
/// kept layers in use   84.5 %, at most 88 %    the same, those of ImageSets last
/// loaded images        84.5 %                  they stay, and new ones are refused
/// copies in a drain    84.5 %, at most 88 %    the same
/// </code>
/// Kept layers also have a budget: a tenth of the disk, plus the layers of ImageSets. Methods that measure the disk throw
/// <see cref="IOException"/> if they cannot.
/// </summary>
internal sealed class NodeDisk(AgentOptions options, IDiskGauge gauge, DiskTenants tenants, TimeProvider time) : IDisposable
{
    /// <summary>kubelet counts reserved blocks as used. By its count, usage may exceed a limit by this many percent.</summary>
    private const int ReservedPercent = 10;

    /// <summary>By default kubelet deletes unused images at 85 %, and evicts pods if that does not bring the usage below.</summary>
    private const double UncollectableLimit = 0.845;

    /// <summary>At 90 % kubelet evicts pods, also where it has no threshold for the file system of images.</summary>
    private const double InUseLimit = 0.88;

    /// <summary>A lower releasePercent is meant for a kubelet with lowered thresholds, where the two limits above are too high.</summary>
    private const int MinPercentForKubeletsLimits = 70;

    /// <summary>Other programs fill the disk too. kubelet measures it every 10 s for evictions.</summary>
    private static readonly TimeSpan s_reclaimPeriod = TimeSpan.FromSeconds(2);

    /// <summary>The same during a write of unknown size.</summary>
    private static readonly TimeSpan s_writePeriod = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _reclaiming = new(1);
    private readonly WakeSignal _used = new();

    /// <summary>False if the node is only inspected, or was released. Nobody may write then.</summary>
    public bool MayWrite => !options.Inspect && !HostsTarget.IsReleased(options.StatePath);

    /// <summary>Returns the bytes that a use may still write; negative if it is above its limit.</summary>
    /// <param name="use">The use.</param>
    /// <param name="collectable">The bytes that kubelet would free by deleting all unused images.</param>
    public long ReadRoom(DiskUse use, long collectable = 0) => use switch
    {
        DiskUse.StagedImages => ReadRoomForStaging(),
        DiskUse.UnusedLayers => RoomBelow(gauge.ReadContentStore(), options.Layers.ReleasePercent),
        _ => RoomInUse(gauge.ReadContentStore(), collectable),
    };

    /// <summary>Names the current limit of layers in use and of loaded images, for messages.</summary>
    /// <param name="collectable">The bytes that kubelet would free by deleting all unused images.</param>
    public string DescribeLimitInUse(long collectable)
    {
        var space = gauge.ReadContentStore();
        var percent = options.Layers.ReleasePercent;
        var isKubeletsHigher = RoomInUse(space, collectable) > RoomBelow(space, percent);
        return isKubeletsHigher ? "kubelet's threshold" : $"keepLayers.releasePercent ({percent} %)";
    }

    /// <summary>Returns true if layers in use have less than one percent of the disk left.</summary>
    public bool IsAtLimit(long collectable) => ReadRoom(DiskUse.LayersInUse, collectable) < gauge.ReadContentStore().Total / 100;

    /// <summary>Returns the bytes that kept layers may take, however empty the disk is.</summary>
    public long ReadLayerBudget() => gauge.ReadContentStore().OnePercent * options.Layers.MaxPercent;

    /// <summary>Returns the size above which layers are presumed to belong to an ImageSet, until the operator names its images.</summary>
    /// <remarks>It is the budget, but at most a tenth of the disk. A higher budget would otherwise protect fewer layers.</remarks>
    public long ReadPresumptionThreshold() => Math.Min(ReadLayerBudget(), gauge.ReadContentStore().OnePercent * 10);

    /// <summary>Returns the most bytes that kept layers may take, by their budget and the room on the disk.</summary>
    /// <param name="use">Unused layers, or layers in use.</param>
    /// <param name="kept">The bytes that they take now.</param>
    /// <param name="ofImageSets">The bytes that belong to ImageSets. They do not count against the budget.</param>
    /// <param name="collectable">The bytes that kubelet would free by deleting all unused images.</param>
    public long ReadLayerAllowance(DiskUse use, long kept, long ofImageSets, long collectable = 0) =>
        Math.Clamp(kept + ReadRoom(use, collectable), 0, ReadLayerBudget() + ofImageSets);

    /// <summary>Returns the bytes that loaded images may still write. Staged images count, because they go as the blobs arrive.</summary>
    /// <param name="collectable">The bytes that kubelet would free, for a copy that may count on them.</param>
    public long ReadRoomForLoading(long collectable = 0) =>
        ReadRoom(DiskUse.LoadedImages, collectable) + tenants().Sum(tenant => tenant.EvictableBytes);

    /// <summary>Runs a write whose size is only an estimate, and cancels it as soon as its use is above its limit.</summary>
    /// <exception cref="NoRoomException">The write does not fit, or has not fitted.</exception>
    public async Task WriteWhileThereIsRoomAsync(
        DiskUse use, long estimate, Func<CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        if (estimate > ReadRoom(use))
        {
            throw new NoRoomException("the disk is too full") { NeededBytes = estimate };
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var writing = write(ending.Token);
        try
        {
            while (await Task.WhenAny(writing, Task.Delay(s_writePeriod, time, CancellationToken.None)) != writing)
            {
                if (ReadRoom(use) < 0)
                {
                    throw new NoRoomException("the disk became too full");
                }
            }

            await writing;
        }
        finally
        {
            await ending.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Has the tenants release what exceeds their limits, in the order of <see cref="DiskUse"/>.</summary>
    public async Task ReclaimAsync(CancellationToken cancellationToken)
    {
        await _reclaiming.WaitAsync(cancellationToken);
        try
        {
            // Each one measures the disk after the one before has freed its space, which may already be enough.
            foreach (var tenant in tenants().OrderBy(tenant => tenant.Use))
            {
                await tenant.ReleaseExcessAsync(cancellationToken);
            }
        }
        finally
        {
            _reclaiming.Release();
        }
    }

    /// <summary>Reports that a tenant may have begun to use space.</summary>
    public void ReportUse() => _used.Set();

    /// <summary>Reclaims space until <paramref name="cancellationToken"/> fires. It does not wake up while no tenant uses any.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            while (tenants().Any(tenant => tenant.UsesSpace))
            {
                await Task.Delay(s_reclaimPeriod, time, cancellationToken);
                await ReclaimAsync(cancellationToken);
            }

            await _used.WaitAsync(cancellationToken);
        }
    }

    public void Dispose() => _reclaiming.Dispose();

    /// <summary>Returns the bytes below a usage in percent, as df counts it.</summary>
    private static long RoomBelow(DiskSpace space, int percent)
    {
        var room = (space.OnePercent * percent) - space.Used;
        var roomForKubelet = (space.Total / 100 * (percent + ReservedPercent)) - space.Unavailable;
        return Math.Min(room, roomForKubelet);
    }

    /// <summary>
    /// The usage may pass kubelet's threshold for garbage collection if that can free enough. Otherwise it would never run before the
    /// last kept layer is gone.
    /// </summary>
    private static long RoomBelowKubeletsLimits(DiskSpace space, long collectable)
    {
        var limit = Math.Min(space.Total * InUseLimit, (space.Total * UncollectableLimit) + collectable);
        return (long)limit - space.Unavailable;
    }

    /// <summary>Staging stops one percent early, so that it never causes the release of a kept layer.</summary>
    private long ReadRoomForStaging()
    {
        var percent = options.Layers.ReleasePercent - 1;
        var room = RoomBelow(gauge.ReadContentStore(), percent);
        return gauge.ReadSnapshots() is { } snapshots ? Math.Min(room, RoomBelow(snapshots, percent)) : room;
    }

    /// <summary>Returns the room of layers in use and of loaded images.</summary>
    private long RoomInUse(DiskSpace space, long collectable)
    {
        var percent = options.Layers.ReleasePercent;
        var room = RoomBelow(space, percent);
        return percent < MinPercentForKubeletsLimits ? room : Math.Max(room, RoomBelowKubeletsLimits(space, collectable));
    }
}
