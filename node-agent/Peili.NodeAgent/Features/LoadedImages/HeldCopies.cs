using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Pinning;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>The state of this node's copies, by the digest of the image.</summary>
internal sealed class HeldCopies
{
    private readonly ConcurrentDictionary<Digest, Copy> _copies = new();

    public void SetHeld(Digest target, IReadOnlySet<Digest> blobs) => _copies[target] = new Copy(CopyState.Held, "", blobs);

    /// <summary>Returns true if the failure is new.</summary>
    public bool SetFailed(Digest target, CopyState state, string message, bool fitsInDrain)
    {
        var before = _copies.GetValueOrDefault(target);
        _copies[target] = new Copy(state, message, null, fitsInDrain);
        return before?.State != state;
    }

    public void RemoveAllBut(IReadOnlySet<Digest> targets)
    {
        foreach (var target in _copies.Keys.Where(target => !targets.Contains(target)))
        {
            _copies.TryRemove(target, out _);
        }
    }

    /// <summary>Returns the blobs of a complete copy; null if there is none.</summary>
    public IReadOnlySet<Digest>? BlobsOf(Digest target) => _copies.GetValueOrDefault(target)?.Blobs;

    public bool HasBlob(Digest target, Digest blob) => BlobsOf(target)?.Contains(blob) == true;

    /// <summary>Returns true if the snapshot has the pin and all blobs of a copy with every listed manifest.</summary>
    public bool IsIntact(LoadedImage image, ImageStoreSnapshot snapshot) =>
        snapshot.TryResolve(ImagePins.NameOf(image.Digest), out _) && BlobsOf(image.Digest) is { } blobs
        && blobs.IsSupersetOf(image.Manifests) && blobs.All(snapshot.Contains);

    /// <summary>A copy is held only once the snapshot has it, because peers learn of its blobs from there.</summary>
    public LoadedCopy Describe(LoadedImage image, ImageStoreSnapshot snapshot)
    {
        var copy = _copies.GetValueOrDefault(image.Digest);
        var isCopying = copy is null || (copy.State == CopyState.Held && !IsIntact(image, snapshot));
        var state = isCopying ? CopyState.Copying : copy!.State;
        return new LoadedCopy
        {
            Digest = image.Digest.ToString(),
            State = state,
            Message = copy?.Message ?? "",
            FitsInDrain = copy?.FitsInDrain == true,
        };
    }

    private sealed record Copy(CopyState State, string Message, IReadOnlySet<Digest>? Blobs, bool FitsInDrain = false);
}
