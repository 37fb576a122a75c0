using System.Collections.Concurrent;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Layers;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Mirror.Node.Layers;

/// <summary>
/// Keeps the layers of shared images that containerd would discard, within the limits of <see cref="NodeDisk"/>. A manifest's own
/// labels show whether containerd discards, so its configuration is not needed. Failures are logged and retried after the next list of
/// the content store.
/// </summary>
internal sealed partial class LayerKeeper(
    AgentOptions options,
    ContainerdClient containerd,
    ImageStoreWatcher watcher,
    RegistryPolicy policy,
    KeptLayers kept,
    LayersInUse inUse,
    ImageSetLayers imageSets,
    NodeDisk disk,
    FailureTable failures,
    ILogger<LayerKeeper> logger) : ILayerKeeper, IDiskTenant, IDisposable
{
    public const string JobName = "layer keeper";

    private const string EnforcingLimits = "limits";
    private const string ReleasingAll = "release";

    private readonly LayerLabels _labels = new(containerd);

    /// <summary>Orders changes of labels and their records. It is held for one manifest at a time, because pulls wait for it.</summary>
    private readonly SemaphoreSlim _gate = new(1);

    /// <summary>Held while changes of the store are recorded, and while layers are released. A release needs sums that stay.</summary>
    private readonly SemaphoreSlim _accounting = new(1);

    /// <summary>The error of each operation whose last attempt has failed. The labelling of a manifest is named by its digest.</summary>
    private readonly ConcurrentDictionary<string, string> _faults = new(StringComparer.Ordinal);
    private volatile bool _hasReleasedInUse;
    private bool _isDiscarding;
    private bool _hasSeenLabels;
    private bool _isCollectionDue;

    private enum Goal
    {
        /// <summary>Label every layer that fits.</summary>
        Keep,

        /// <summary>The same, and presume that the layers belong to an ImageSet.</summary>
        KeepForImageSet,

        /// <summary>As KeepForImageSet if the layers exceed the presumption threshold, and otherwise as Keep.</summary>
        KeepForWorkload,

        /// <summary>The same as Keep, unless the labels are as recorded: layers that the budget has released stay released.</summary>
        Reconcile,

        /// <summary>Remove the labels.</summary>
        Release,
    }

    /// <summary>The error of an operation that is still due; null if there is none, or if containerd was only unavailable.</summary>
    public string? Fault => _faults.Values.Min(StringComparer.Ordinal);

    /// <summary>True if the file system is so full that no layer is kept, or that layers in use are being released.</summary>
    public bool IsDiskFull => watcher.ContentStore is { } store && Directory.Exists(store.Root)
        && (ReadAllowance() == 0 || (_hasReleasedInUse && disk.IsAtLimit(inUse.CollectableBytes)));

    public DiskUse Use => DiskUse.UnusedLayers;

    public bool UsesSpace => kept.Bytes > 0 || _isCollectionDue;

    private bool IsOn => options.Layers.IsOn && disk.MayWrite;

    /// <summary>Follows the content store until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (var changes in watcher.Changes.ReadAllAsync(cancellationToken))
        {
            await LockedAsync(_accounting, () => ApplyAsync(changes, cancellationToken), cancellationToken);
            await disk.ReclaimAsync(cancellationToken);
            disk.ReportUse();
            _hasSeenLabels = true;
        }
    }

    public Task ReleaseExcessAsync(CancellationToken cancellationToken) =>
        TryAsync(EnforcingLimits, () => LockedAsync(_accounting, () => EnforceLimitsAsync(cancellationToken), cancellationToken));

    public Task<long> CountCollectableAsync(IEnumerable<Digest> retained, CancellationToken cancellationToken) =>
        inUse.CountCollectableAsync(retained.Concat(imageSets.Certain).ToHashSet(), cancellationToken);

    /// <summary>Labels a manifest of a shared image, if containerd would discard its layers.</summary>
    /// <returns>Its labels afterwards; null if containerd has not labelled it yet, or on failure.</returns>
    public Task<ManifestLabels?> KeepAsync(Digest manifest, CancellationToken cancellationToken) =>
        SyncAsync(manifest, Goal.Keep, children: null, cancellationToken);

    /// <summary>The same for a manifest that containerd is pulling. It may belong to an ImageSet.</summary>
    public Task<ManifestLabels?> KeepPulledAsync(ContentRequest manifest) =>
        SyncAsync(manifest.Digest!.Value, GoalOfPull(manifest), children: null, CancellationToken.None);

    public async Task<bool> TryReserveAsync(Digest manifest, IEnumerable<Descriptor> layers, CancellationToken cancellationToken)
    {
        if (!disk.MayWrite || await KeepAsync(manifest, cancellationToken) is not { } labels)
        {
            return false;
        }

        // Preferred layers must not displace each other, or they would be fetched and released in turn.
        var discarded = layers.Where(layer => !labels.Others.Contains(layer.Digest)).ToList();
        var preferred = kept.BytesOf(imageSets.Certain);
        return discarded.Count == 0
            || (discarded.TrueForAll(layer => labels.Ours.Contains(layer.Digest))
                && preferred + discarded.Sum(layer => layer.Size) <= ReadAllowance(preferred + SumOfImageSets(discarded)));
    }

    /// <summary>Removes all labels, after the node was released.</summary>
    /// <returns>The error; null if all are removed.</returns>
    public Task<string?> ReleaseAllAsync() => TryAsync(ReleasingAll, () => LockedAsync(RemoveAllAsync, CancellationToken.None));

    public void Dispose()
    {
        _gate.Dispose();
        _accounting.Dispose();
    }

    private static async Task LockedAsync(SemaphoreSlim gate, Func<Task> action, CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            await action();
        }
        finally
        {
            gate.Release();
        }
    }

    private Goal GoalOfPull(ContentRequest manifest)
    {
        if (imageSets.MayInclude(manifest))
        {
            return Goal.KeepForImageSet;
        }

        return imageSets.SelectsWorkloads ? Goal.KeepForWorkload : Goal.Keep;
    }

    private async Task RemoveAllAsync()
    {
        if (LabelRecord.Read(options.StatePath) is not null)
        {
            await _labels.RemoveAllAsync(CancellationToken.None);
            Array.ForEach(kept.ListBlobs(), blob => kept.SetSize(blob, null));
            LabelRecord.Delete(options.StatePath);
        }
    }

    private async Task ApplyAsync(ContentChanges changes, CancellationToken cancellationToken)
    {
        await LockedAsync(
            () =>
            {
                RecordSizes(changes.Blobs ?? kept.ListBlobs());
                return Task.CompletedTask;
            },
            cancellationToken);
        if (watcher is not { Current: { } snapshot, ContentStore: { } store })
        {
            return;
        }

        // Until a pull ends, the names of its manifest do not show whether the image is shared.
        var isOn = IsOn;
        _isDiscarding |= isOn && changes.Discarding.Count > 0;
        var due = changes.Discarding.Where(found => IsWanted(found.Key)
            ? kept.CountLabels(found.Key) != found.Value
            : found.Value > 0 && (!isOn || snapshot.ImagesOf(found.Key).Count > 0));

        // After a start, the order of the pulls stands in for the order of serving.
        var manifests = due.Select(found => found.Key).ToHashSet();
        foreach (var manifest in SortByAge(manifests, store))
        {
            await failures.TryAsync(JobName, manifest.ToString(), () => SyncDueAsync(manifest), cancellationToken);
        }

        failures.ClearItems(JobName, manifest => IsSettled(Digest.Parse(manifest)));
        foreach (var operation in _faults.Keys.Where(name => Digest.TryParse(name, out var manifest) && IsSettled(manifest)))
        {
            _faults.TryRemove(operation, out _);
        }

        bool IsWanted(Digest manifest) => isOn && policy.Announces(manifest, snapshot);

        // Only a full list has every manifest that is due.
        bool IsSettled(Digest manifest) => changes.Blobs is null ? !manifests.Contains(manifest) : !snapshot.Contains(manifest);

        // The manifest is read here, so that an error is its own failure, and not the keeper's Fault.
        Task SyncDueAsync(Digest manifest) => IsWanted(manifest)
            ? SyncAsync(manifest, Goal.Reconcile, store.TryReadChildren(manifest), cancellationToken)
            : SyncAsync(manifest, Goal.Release, children: [], cancellationToken);
    }

    /// <summary>A manifest whose age cannot be read is reported, and keeps the labels that it has.</summary>
    private IEnumerable<Digest> SortByAge(IEnumerable<Digest> manifests, ContentStore store)
    {
        var written = new Dictionary<Digest, DateTime>();
        foreach (var manifest in manifests)
        {
            try
            {
                written[manifest] = store.GetWriteTime(manifest);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                failures.Record(Failure.Of(JobName, manifest.ToString(), exception), exception);
            }
        }

        return written.Keys.OrderBy(manifest => written[manifest]);
    }

    /// <summary>Without <paramref name="children"/>, the manifest is read when they are needed.</summary>
    private async Task<ManifestLabels?> SyncAsync(
        Digest manifest, Goal goal, IReadOnlyList<Descriptor>? children, CancellationToken cancellationToken)
    {
        ManifestLabels? result = null;
        await TryAsync(manifest.ToString(), () => LockedAsync(
            async () => result = await LabelAsync(manifest, goal, children, cancellationToken), cancellationToken));
        return result;
    }

    private async Task<ManifestLabels?> LabelAsync(
        Digest manifest, Goal goal, IReadOnlyList<Descriptor>? children, CancellationToken cancellationToken)
    {
        if (await _labels.ReadAsync(manifest, cancellationToken) is not { } labels
            || (goal == Goal.Reconcile && kept.CountLabels(manifest) == labels.Ours.Count))
        {
            return null;
        }

        var wanted = goal != Goal.Release && IsOn ? SelectLayers(manifest, labels, goal, children) : [];
        if (wanted.Count > 0)
        {
            new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);
        }

        Digest[] unwanted = [.. labels.Ours.Where(layer => !wanted.Contains(layer))];
        if (!await _labels.UpdateAsync(manifest, wanted.Where(layer => !labels.Ours.Contains(layer)), unwanted, cancellationToken))
        {
            return null;
        }

        _isCollectionDue |= unwanted.Length > 0;
        kept.SetLabels(manifest, wanted);
        RecordSizes(wanted);
        kept.Touch(manifest);
        disk.ReportUse();
        return labels with { Ours = wanted };
    }

    /// <summary>
    /// Absent layers are labelled too: another image may bring them. An image that can never fit must not displace the others.
    /// </summary>
    private HashSet<Digest> SelectLayers(Digest manifest, ManifestLabels labels, Goal goal, IReadOnlyList<Descriptor>? children)
    {
        var discarded = (children ?? watcher.ContentStore?.TryReadChildren(manifest) ?? [])
            .Where(child => !labels.Others.Contains(child.Digest)).DistinctBy(child => child.Digest).ToList();
        if (discarded.Count == 0)
        {
            return [];
        }

        var size = discarded.Sum(layer => layer.Size);
        if (goal == Goal.KeepForImageSet || (goal == Goal.KeepForWorkload && size > disk.ReadPresumptionThreshold()))
        {
            imageSets.Presume(
                discarded.Select(layer => layer.Digest),
                isPulling: () => kept.CountLabels(manifest) > 0 && watcher.Current?.ImagesOf(manifest).Count == 0);
        }

        var fits = size <= ReadAllowance(SumOfImageSets(discarded));
        return [.. discarded.Where(layer => fits || labels.Ours.Contains(layer.Digest)).Select(layer => layer.Digest)];
    }

    private async Task EnforceLimitsAsync(CancellationToken cancellationToken)
    {
        if (_isDiscarding || kept.Bytes > 0)
        {
            var bytes = kept.Bytes;
            if (!_hasSeenLabels && bytes > disk.ReadPresumptionThreshold())
            {
                // An earlier process has kept them for ImageSets, which the operator has yet to name to this one.
                imageSets.Presume(kept.ListBlobs(), isPulling: () => false);
            }

            var ofImageSets = kept.BytesOf(imageSets.List());
            var allowance = disk.ReadLayerAllowance(DiskUse.UnusedLayers, bytes, ofImageSets);
            var isExceeded = bytes > allowance || disk.ReadRoom(DiskUse.UnusedLayers) < 0;
            if (isExceeded)
            {
                await inUse.RefreshAsync(imageSets.Certain, cancellationToken);
            }

            // The disk is measured before any release, while it still has these bytes.
            var allowanceInUse = disk.ReadLayerAllowance(DiskUse.LayersInUse, bytes, ofImageSets, inUse.CollectableBytes);
            var isAtLimit = disk.IsAtLimit(inUse.CollectableBytes);
            if (isExceeded)
            {
                await ReleaseAsync(allowance, inUse.Select(kept.ListBlobs(), imageSets.List()), cancellationToken);
            }

            _hasReleasedInUse = isAtLimit && (_hasReleasedInUse || kept.Bytes > allowanceInUse);
            if (kept.Bytes > allowanceInUse)
            {
                await ReleaseAsync(allowanceInUse, exempt: null, cancellationToken);
            }
        }

        if (_isCollectionDue)
        {
            await containerd.CollectGarbageAsync(cancellationToken);
            _isCollectionDue = false;
        }
    }

    private async Task ReleaseAsync(long allowance, IReadOnlySet<Digest>? exempt, CancellationToken cancellationToken)
    {
        var before = kept.Bytes;
        foreach (var (manifest, layers) in kept.SelectExcess(allowance, imageSets.List(), exempt, disk.ReadLayerBudget()))
        {
            _isCollectionDue = true;
            await LockedAsync(
                async () =>
                {
                    await _labels.UpdateAsync(manifest, [], layers, cancellationToken);
                    layers.ForEach(layer => kept.RemoveLabel(manifest, layer));
                },
                cancellationToken);
        }

        if (kept.Bytes < before)
        {
            var limit = exempt is null ? disk.DescribeLimitInUse(inUse.CollectableBytes) : "keepLayers.releasePercent";
            LogReleased(before - kept.Bytes, allowance, limit);
        }
    }

    /// <summary>The allowance for new layers: they are about to be used.</summary>
    private long ReadAllowance(long ofImageSets = 0) =>
        disk.ReadLayerAllowance(DiskUse.LayersInUse, kept.Bytes, ofImageSets, inUse.CollectableBytes);

    private long SumOfImageSets(List<Descriptor> layers)
    {
        var ofImageSets = imageSets.List();
        return layers.Where(layer => ofImageSets.Contains(layer.Digest)).Sum(layer => layer.Size);
    }

    private void RecordSizes(IEnumerable<Digest> blobs)
    {
        var snapshot = watcher.Current;
        foreach (var blob in blobs)
        {
            kept.SetSize(blob, snapshot is not null && snapshot.TryGetSize(blob, out var size) ? size : null);
        }
    }

    private Task LockedAsync(Func<Task> action, CancellationToken cancellationToken) => LockedAsync(_gate, action, cancellationToken);

    /// <summary>Returns the error; null on success.</summary>
    private async Task<string?> TryAsync(string operation, Func<Task> action)
    {
        try
        {
            await action();
            _faults.TryRemove(operation, out _);
            return null;
        }
        catch (RpcException away) when (away.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled)
        {
            LogPostponed(away.Message);
            return away.Message;
        }
        catch (Exception exception) when (exception is RpcException or IOException or UnauthorizedAccessException)
        {
            if (_faults.IsEmpty)
            {
                LogFailed(exception.Message);
            }

            _faults[operation] = exception.Message;
            return exception.Message;
        }
    }

    [LoggerMessage(EventId = 1200, Level = LogLevel.Information,
        Message = "Released {Bytes} bytes of kept layers, to stay within {Allowance}, which keepLayers.maxPercent and {Limit} leave")]
    private partial void LogReleased(long bytes, long allowance, string limit);

    [LoggerMessage(EventId = 1201, Level = LogLevel.Warning, Message = "Cannot update the labels that keep layers, retrying: {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(EventId = 1202, Level = LogLevel.Debug, Message = "Postponed an update of the labels that keep layers: {Reason}")]
    private partial void LogPostponed(string reason);
}
