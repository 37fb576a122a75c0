using Grpc.Core;
using Peili.AgentApi;
using Peili.Containerd.Pinning;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Mirror.Node.Layers;

namespace Peili.NodeAgent.Features.ImageSets.Pinning;

/// <summary>
/// The copies of ImageSets that this node protects from kubelet's garbage collection. The operator chooses them. After a start, the pins
/// in containerd stay until its first request, because it may be down.
/// </summary>
internal sealed class PinnedCopies(
    AgentOptions options, INodeStore store, PinBudget budget, NodeDisk disk, RegistryPolicy policy, TimeProvider time)
    : ImageList<WantedPin>
{
    /// <summary>Reported for the pins of an earlier process. It differs from the empty list, so that the operator sends that too.</summary>
    private const ulong UnknownVersion = ulong.MaxValue;

    private static readonly TimeSpan s_releaseTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();

    /// <summary>Null before the first request.</summary>
    private volatile PinList? _list;
    private volatile bool _hasPinsFromBefore;
    private PinList? _appliedList;
    private bool _hasListed;

    public override string Holds => "the pins of ImageSets";

    public override bool IsIdle => _list is not { Pins.Count: > 0 };

    /// <summary>Replaces the images. One that stays listed keeps its refusal until its next attempt.</summary>
    /// <exception cref="ArgumentException">A digest is malformed.</exception>
    public PinReply Pin(PinRequest request)
    {
        var targets = request.Digests.Select(text =>
            Digest.TryParse(text, out var digest) ? digest : throw new ArgumentException($"{text} is no digest", nameof(request)));
        lock (_lock)
        {
            var before = (_list?.Pins ?? []).ToDictionary(pin => pin.Target);
            WantedPin[] pins = [.. targets.Distinct().Select(target => before.GetValueOrDefault(target) ?? new WantedPin(target))];
            _list = new PinList(request.Version, pins);
        }

        Changed.Set();
        return new PinReply();
    }

    public PinningStatus Report()
    {
        var list = _list;
        var refusals =
            from pin in list?.Pins ?? []
            let reason = pin.Refusal
            where reason is not null && IsMissing(pin)
            select new PinRefusal { Digest = pin.Target.ToString(), Reason = reason };
        return new PinningStatus { Version = list?.Version ?? (_hasPinsFromBefore ? UnknownVersion : 0), Refusals = { refusals } };
    }

    /// <summary>Removes all pins of ImageSets. Returns the error, if there is one.</summary>
    public async Task<string?> ReleaseAllAsync()
    {
        var mayHavePins = _list is not null || _hasPinsFromBefore;
        if (!mayHavePins)
        {
            return null;
        }

        Pin(new PinRequest());
        try
        {
            using var deadline = new CancellationTokenSource(s_releaseTimeout, time);
            await InTurnAsync(() => UpdateHoldsAsync(deadline.Token), deadline.Token);
            LoadListFile.DeleteIfEmpty(options.StatePath);
            return null;
        }
        catch (Exception failure) when (failure is RpcException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return failure.Message;
        }
    }

    /// <summary>An agent that only inspects does this too. Otherwise the pins from before would stay even under disk pressure.</summary>
    public override async Task UpdateHoldsAsync(CancellationToken cancellationToken)
    {
        var list = _list;
        if (_hasListed && list == _appliedList)
        {
            return;
        }

        var pinned = await ListPinnedAsync(cancellationToken);
        if (list is null)
        {
            _hasPinsFromBefore = pinned.Count > 0;
        }
        else
        {
            await ApplyAsync(list, pinned, cancellationToken);
        }

        _appliedList = list;
        _hasListed = true;
    }

    public override IReadOnlyList<WantedPin> ListMissing() =>
        [.. (_appliedList?.Pins ?? []).Where(pin => pin.Attempt is not null || IsMissing(pin))];

    /// <summary>It takes the turn, so that no pin is written after a newer list has been applied.</summary>
    public override Task PlaceAsync(WantedPin image, CancellationToken cancellationToken) =>
        InTurnAsync(() => PinAsync(image, cancellationToken), cancellationToken);

    public override Task RecordAsync(WantedPin image, Exception? failure, CancellationToken cancellationToken)
    {
        image.Refusal = failure is RpcException call ? $"containerd failed: {call.Status.Detail}" : failure?.Message;
        return Task.CompletedTask;
    }

    private bool IsMissing(WantedPin pin)
    {
        var snapshot = store.Snapshot;
        return !snapshot.TryResolve(ImagePins.NameOf(pin.Target), out _) && snapshot.NamesFor(pin.Target).Any();
    }

    private async Task<List<Digest>> ListPinnedAsync(CancellationToken cancellationToken)
    {
        var records = await store.ListImagesAsync(ImagePins.Prefix, cancellationToken);
        return [.. records.Where(ImagePins.IsForImageSet).Select(pin => pin.Target.Digest)];
    }

    /// <summary>Removes the pins that a new list lacks. That may make room for the others, so their pauses end.</summary>
    private async Task ApplyAsync(PinList list, List<Digest> pinned, CancellationToken cancellationToken)
    {
        var wanted = list.Pins.Select(pin => pin.Target).ToHashSet();
        foreach (var target in pinned.Where(target => !wanted.Contains(target)))
        {
            await store.RemoveImageAsync(ImagePins.NameOf(target), cancellationToken);
        }

        budget.Retain(wanted);
        foreach (var pin in list.Pins)
        {
            pin.Retry.Reset();
        }
    }

    private async Task PinAsync(WantedPin pin, CancellationToken cancellationToken)
    {
        if (_list?.Pins.Contains(pin) != true || !disk.MayWrite)
        {
            return;
        }

        // No filter matches the name of a pin, so the pin would offer an excluded image to other nodes.
        if (!policy.Offers(pin.Target, store.Snapshot.NamesFor(pin.Target)))
        {
            throw new NotSharedException("the image");
        }

        var pinned = await ListPinnedAsync(cancellationToken);
        await budget.RequireRoomAsync(pin.Target, pinned, cancellationToken);
        if (await store.FindTargetAsync(pin.Target, cancellationToken) is { } target)
        {
            // By this record, cleanup finds the pins without an agent.
            new LabelRecord(options.ContainerdSocket, options.ContainerdNamespace).Save(options.StatePath);
            LoadListFile.CreateIfAbsent(options.StatePath);
            await store.PinForImageSetAsync(target, cancellationToken);
        }
    }
}
