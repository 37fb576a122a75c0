using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Makes containerd's tags, pins and leases follow the operator's list. It writes all of them, one change at a time.</summary>
internal sealed class LoadKeeper(
    AgentOptions options,
    INodeStore store,
    NodeDisk disk,
    LoadedNames names,
    HeldCopies copies,
    OriginalNames originals,
    ImageCollector collector,
    TimeProvider time) : IDisposable
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A bundle brings many lists a second, and containerd reads all its images to list the pins.</summary>
    private static readonly TimeSpan s_pinListInterval = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Uploads _uploads = new(collector, time);
    private readonly DroppedImages _dropped = new(store);
    private bool _hasDeletedLeftovers;

    /// <summary>The digest for which each name was last checked in containerd. A new list costs calls only for what it changes.</summary>
    private readonly Dictionary<string, Digest> _checkedTags = new(StringComparer.Ordinal);
    private readonly HashSet<Digest> _pins = [];
    private long? _pinsListedAt;

    /// <summary>Returns the upload of a token; null if the list has none.</summary>
    public Upload? FindUpload(string tokenDigest) => _uploads.Find(tokenDigest);

    /// <summary>True while blobs wait for another attempt. Only a reconcile removes them.</summary>
    public bool HasInterruptedUploads => _uploads.HasInterrupted;

    /// <summary>Applies a new list.</summary>
    /// <exception cref="ArgumentException">An entry is malformed.</exception>
    /// <exception cref="IOException">The list cannot be stored or applied.</exception>
    public async Task<LoadReply> LoadAsync(LoadRequest request)
    {
        var list = new LoadList(request);
        using var deadline = new CancellationTokenSource(s_callTimeout, time);
        await InTurnAsync(SetAsync, deadline.Token);
        return new LoadReply();

        async Task SetAsync()
        {
            if (!disk.MayWrite)
            {
                throw new IOException("this node is only inspected, or was released");
            }

            var listed = list.ListRecords().Select(entry => entry.Name).ToHashSet(StringComparer.Ordinal);
            var before = names.List;
            var earlier = before.ListRecords().Concat(names.Unloaded);
            await DeleteLeftoversAsync(deadline.Token);
            await originals.BackUpAsync(list, earlier.Select(entry => entry.Name), deadline.Token);
            names.Set(list, [.. earlier.Where(entry => !listed.Contains(entry.Name))]);
            await ReconcileAsync(isRoutine: false, deadline.Token);
            await _dropped.DeleteAsync(before, list, deadline.Token);
        }
    }

    /// <summary>Removes all pins, and leaves the images to kubelet. Returns the error, if there is one.</summary>
    public async Task<string?> ReleaseAllAsync()
    {
        if (!names.IsKnown)
        {
            return null;
        }

        try
        {
            using var deadline = new CancellationTokenSource(s_callTimeout, time);
            await InTurnAsync(ClearAsync, deadline.Token);
            return null;

            async Task ClearAsync()
            {
                _checkedTags.Clear();
                names.Clear();
                await ReconcileAsync(isRoutine: false, deadline.Token);
                await _uploads.DeleteInterruptedAsync(TimeSpan.Zero, deadline.Token);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return failure.Message;
        }
    }

    /// <summary>Pins a complete image, unless it has left the list.</summary>
    public Task PinAsync(LoadedImage image, PinHold hold, IReadOnlySet<Digest> blobs, CancellationToken cancellationToken) => InTurnAsync(
        async () =>
        {
            if (names.List.Stored.Any(stored => stored.Digest == image.Digest))
            {
                // By this record, cleanup finds the pins without an agent.
                new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);
                _pins.Add(image.Digest);
                await hold.PinAsync(cancellationToken);
                copies.SetHeld(image.Digest, blobs);
                await MoveTagsAsync(isRoutine: true, cancellationToken);
            }
        },
        cancellationToken);

    /// <summary>Completes when the leases of an earlier process are gone, so that new ones are safe.</summary>
    public Task PrepareAsync(CancellationToken cancellationToken) =>
        InTurnAsync(() => DeleteLeftoversAsync(cancellationToken), cancellationToken);

    /// <summary>Repairs what pulls and kubelet have changed.</summary>
    /// <exception cref="IOException">containerd fails.</exception>
    public Task RepairAsync(CancellationToken cancellationToken) =>
        InTurnAsync(() => ReconcileAsync(isRoutine: true, cancellationToken), cancellationToken);

    public void Dispose() => _turn.Dispose();

    private async Task InTurnAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await change();
        }
        catch (RpcException failure)
        {
            throw new IOException($"containerd failed: {failure.Status.Detail}", failure);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task DeleteLeftoversAsync(CancellationToken cancellationToken)
    {
        if (!_hasDeletedLeftovers)
        {
            await PinHold.DeleteAllLeasesAsync(store, cancellationToken);
            _hasDeletedLeftovers = true;
        }
    }

    private async Task ReconcileAsync(bool isRoutine, CancellationToken cancellationToken)
    {
        await DeleteLeftoversAsync(cancellationToken);
        await _uploads.ReconcileAsync(names.List, cancellationToken);
        var stored = names.List.Stored.DistinctBy(image => image.Digest).ToDictionary(image => image.Digest);
        copies.RemoveAllBut(stored.Keys.ToHashSet());
        await MoveTagsAsync(isRoutine, cancellationToken);
        var arePinsFresh = _pinsListedAt is { } listedAt && time.GetElapsedTime(listedAt) < s_pinListInterval;
        if (arePinsFresh && _pins.All(stored.ContainsKey))
        {
            return;
        }

        foreach (var (target, hasLabel) in await store.ListPinsAsync(cancellationToken))
        {
            if (!stored.TryGetValue(target, out var image))
            {
                await store.RemoveImageAsync(ImagePins.NameOf(target), cancellationToken);
            }
            else if (!hasLabel)
            {
                await store.PinAsync(image.Target, cancellationToken);
            }
        }

        _pins.Clear();
        _pins.UnionWith(stored.Keys);
        _pinsListedAt = time.GetTimestamp();
    }

    /// <summary>A node without a copy only loses an outdated tag. kubelet then pulls the name again, whatever the pull policy.</summary>
    private async Task MoveTagsAsync(bool isRoutine, CancellationToken cancellationToken)
    {
        foreach (var entry in names.Unloaded)
        {
            _checkedTags.Remove(entry.Name);
        }

        var resolved = names.List.Images.Where(image => image.Entry.Resolves);
        foreach (var image in resolved.Where(image => MayBeOutdated(image) || (!isRoutine && !WasChecked(image))))
        {
            _checkedTags.Remove(image.Name);
            var current = await store.GetImageTargetAsync(image.Name, cancellationToken);
            if (current != image.Digest && copies.BlobsOf(image.Digest) is { } blobs && await HasAllAsync(blobs, cancellationToken))
            {
                await store.TagAsync(image.Name, image.Target, cancellationToken);
            }
            else if (current is not null && current != image.Digest)
            {
                await store.RemoveImageAsync(image.Name, cancellationToken);
            }

            _checkedTags[image.Name] = image.Digest;
        }

        foreach (var entry in names.Unloaded)
        {
            await originals.RemoveUnlessOriginalAsync(entry.Name, cancellationToken);
        }

        if (names.Unloaded.Count > 0)
        {
            names.Set(names.List, []);
        }

        // Last, so that a restart in between cannot remove a name that was just restored.
        await originals.RestoreAsync(names.List, cancellationToken);
    }

    private bool WasChecked(LoadedImage image) => _checkedTags.TryGetValue(image.Name, out var digest) && digest == image.Digest;

    /// <summary>Judges by the snapshot, which lags behind containerd, but costs no call.</summary>
    private bool MayBeOutdated(LoadedImage image) => store.Snapshot.TryResolve(image.Name, out var target)
        ? target != image.Digest
        : copies.BlobsOf(image.Digest) is not null;

    /// <summary>A tag without its content would keep kubelet from pulling.</summary>
    private async Task<bool> HasAllAsync(IEnumerable<Digest> blobs, CancellationToken cancellationToken)
    {
        foreach (var blob in blobs)
        {
            if (await store.GetBlobSizeAsync(blob, cancellationToken) is null)
            {
                return false;
            }
        }

        return true;
    }
}
