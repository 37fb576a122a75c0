using Peili.AgentApi;
using Peili.Containerd;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>Describes the images of this node for the operator: digest, size and the state of their layers. Thread-safe.</summary>
internal sealed class HeldImages(ImageStoreWatcher watcher, LayerFiller filler, WorkingTags tags)
{
    private readonly Lock _lock = new();
    private ImageStoreSnapshot? _snapshot;
    private Dictionary<string, long> _sizes = [];

    /// <summary>Finding a state reads manifests from the disk. It stays valid while the image has the same blobs.</summary>
    private Dictionary<(Digest Target, long Size), (LayerState? Layers, EntryGap Gap)> _states = [];

    /// <summary>Returns an image by containerd's name; null if the snapshot does not have it.</summary>
    public (Digest Target, long Size, LayerState Layers, EntryGap Gap, Digest? Foreign)? Find(ImageStoreSnapshot snapshot, string name)
    {
        if (!snapshot.TryResolve(name, out var target))
        {
            return null;
        }

        // The operator would take the other image for the one that the tag now stands for.
        target = tags.FindReplaced(snapshot, name) ?? target;
        lock (_lock)
        {
            if (snapshot != _snapshot)
            {
                Advance(snapshot);
            }

            var size = _sizes.GetValueOrDefault(name);
            if (!_states.TryGetValue((target, size), out var state))
            {
                state = watcher.ContentStore is { } store
                    ? (StateOf(store, snapshot, target), PlatformContent.FindOwnGap(store, snapshot, target))
                    : default;
                _states[(target, size)] = state;
            }

            return (target, size, state.Layers ?? filler.StateOf(name), state.Gap, tags.FindForeign(name));
        }
    }

    private void Advance(ImageStoreSnapshot snapshot)
    {
        _snapshot = snapshot;
        _sizes = SumSizes(snapshot);

        // An image that cannot be read counts as incomplete, so those are read again.
        var present = snapshot.Targets.Select(image => (image.Value, _sizes.GetValueOrDefault(image.Key))).ToHashSet();
        _states = _states.Where(state => state.Value.Layers is not null && present.Contains(state.Key)).ToDictionary();
    }

    private static Dictionary<string, long> SumSizes(ImageStoreSnapshot snapshot)
    {
        var sizes = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var blob in snapshot.Digests)
        {
            snapshot.TryGetSize(blob, out var size);
            foreach (var image in snapshot.ImagesOf(blob))
            {
                sizes[image] = sizes.GetValueOrDefault(image) + size;
            }
        }

        return sizes;
    }

    /// <summary>Returns null if layers of this node's platform are missing: then the filler has the state.</summary>
    private static LayerState? StateOf(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        var isComplete = PlatformContent.FindOwn(store, snapshot, target).Completeness == ImageCompleteness.Complete;
        if (PlatformContent.LacksOwnPlatform(store, snapshot, target))
        {
            return isComplete ? LayerState.OtherPlatform : LayerState.PlatformMissing;
        }

        return isComplete ? LayerState.Complete : null;
    }
}
