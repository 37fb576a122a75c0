using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// The loaded images of which this node is to keep a copy. A loaded image has no registry, and takes this way:
/// <code>
/// 1. kubectl peili load creates a LoadedImage. The operator chooses a node, and sends it a list that permits the upload (LoadKeeper).
/// 2. The plugin asks that node which blobs are missing, and uploads them (LoadEndpoint). ImageCollector walks the image under a
///    PinHold, and takes what peers have.
/// 3. When no blob is missing, LoadKeeper pins the image. The plugin then makes the upload the content of the LoadedImage.
/// 4. The operator sends the name to all nodes (LoadedNames), and has some of them keep a copy.
/// 5. On those, the reconciler runs this list: ImageCollector fetches the image from peers, and LoadKeeper pins and tags it. That
///    repeats whenever a part is removed.
/// 6. Every other node pulls the image from these copies when a pod needs it.
/// </code>
/// </summary>
internal sealed partial class LoadedCopies : ImageList<WantedCopy>
{
    private static readonly TimeSpan s_repairPeriod = TimeSpan.FromSeconds(2);

    /// <summary>The list of a new image can arrive before its first holder has announced the blobs.</summary>
    private static readonly TimeSpan s_announcementGrace = TimeSpan.FromSeconds(1.5);

    private readonly AgentOptions _options;
    private readonly INodeStore _store;
    private readonly LoadedNames _names;
    private readonly HeldCopies _copies;
    private readonly ImageCollector _collector;
    private readonly LoadKeeper _keeper;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    private Dictionary<Digest, WantedCopy> _wanted = [];
    private LoadList? _wantedList;
    private LoadList? _repairedList;
    private long _repairedAt;

    public LoadedCopies(
        AgentOptions options,
        INodeStore store,
        LoadedNames names,
        HeldCopies copies,
        ImageCollector collector,
        LoadKeeper keeper,
        TimeProvider time,
        ILogger<LoadedCopies> logger)
    {
        _options = options;
        _store = store;
        _names = names;
        _copies = copies;
        _collector = collector;
        _keeper = keeper;
        _time = time;
        _logger = logger;
        names.Replaced += (_, _) => Changed.Set();
    }

    public override string Holds => "the tags and pins of loaded images";

    public override bool IsIdle => _options.Inspect || (_names.List.Images.Count == 0 && !_keeper.HasInterruptedUploads);

    public override async Task UpdateHoldsAsync(CancellationToken cancellationToken)
    {
        var list = _names.List;
        var isDue = list != _repairedList || _time.GetElapsedTime(_repairedAt) >= s_repairPeriod;
        if (isDue && _names.IsKnown && !_options.Inspect)
        {
            await _keeper.RepairAsync(cancellationToken);
            _repairedList = list;
            _repairedAt = _time.GetTimestamp();
        }
    }

    public override IReadOnlyList<WantedCopy> ListMissing()
    {
        var list = _names.List;
        if (list != _wantedList && !_options.Inspect)
        {
            _wanted = list.Kept.ToDictionary(image => image.Digest, TakeOver);
            _wantedList = list;
        }

        // After a restart, the copies that are only to be verified must not wait for a transfer.
        // In a drain, former digests must not take the room that tags need.
        var missing = _wanted.Values.Where(copy => copy.Attempt is not null || !_copies.IsIntact(copy.Image, _store.Snapshot));
        return [.. missing.OrderByDescending(IsPinned).ThenBy(copy => copy.Image.Entry.ByDigest)];
    }

    public override async Task PlaceAsync(WantedCopy image, CancellationToken cancellationToken)
    {
        var loaded = image.Image;
        await _keeper.PrepareAsync(cancellationToken);
        var hold = _collector.CreateHold(loaded);
        try
        {
            var collected = await _collector.CollectAsync(loaded, hold, cancellationToken);
            if (collected.Missing is [var missing, ..])
            {
                throw new BlobMissingException(missing.Digest);
            }

            await _keeper.PinAsync(loaded, hold, collected.Blobs, cancellationToken);
        }
        finally
        {
            _collector.ReleaseRoom(hold);
            await hold.DeleteLeaseAsync(CancellationToken.None);
        }
    }

    public override Task RecordAsync(WantedCopy image, Exception? failure, CancellationToken cancellationToken)
    {
        if (failure is BlobMissingException missing)
        {
            image.FirstMissAt ??= _time.GetTimestamp();
            var wasHeld = _copies.BlobsOf(image.Image.Digest) is not null;
            if (wasHeld || _time.GetElapsedTime(image.FirstMissAt.Value) >= s_announcementGrace)
            {
                RecordFailure(image.Image, CopyState.NoSource, $"no node delivers {missing.Digest}", fitsInDrain: false);
            }
        }
        else if (failure is not null)
        {
            RecordFailure(image.Image, CopyState.Failed, failure.Message, fitsInDrain: failure is NoRoomException { FitsInDrain: true });
        }

        return Task.CompletedTask;
    }

    /// <summary>An image that stays listed keeps its running attempt. A new list may bring a new source, so it ends the pause.</summary>
    private WantedCopy TakeOver(LoadedImage image)
    {
        var copy = _wanted.GetValueOrDefault(image.Digest) ?? new WantedCopy(image);
        copy.Image = image;
        copy.Retry.Reset();
        return copy;
    }

    private bool IsPinned(WantedCopy copy) => _store.Snapshot.TryResolve(ImagePins.NameOf(copy.Image.Digest), out _);

    private void RecordFailure(LoadedImage image, CopyState state, string reason, bool fitsInDrain)
    {
        if (_copies.SetFailed(image.Digest, state, reason, fitsInDrain))
        {
            LogFailed(image.Name, reason);
        }
    }

    [LoggerMessage(EventId = 1502, Level = LogLevel.Warning, Message = "Cannot copy the loaded image {Image}, retrying: {Reason}")]
    private partial void LogFailed(string image, string reason);
}
