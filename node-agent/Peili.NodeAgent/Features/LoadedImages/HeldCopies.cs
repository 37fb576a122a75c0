using System.Collections.Concurrent;
using Peili.AgentApi;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>The state of this node's copies, by the digest of the image.</summary>
internal sealed class HeldCopies
{
    private readonly ConcurrentDictionary<Digest, Copy> _copies = new();

    public void SetHeld(Digest target, IReadOnlySet<Digest> blobs) => _copies[target] = new Copy(CopyState.Held, "", blobs);

    /// <summary>Returns true if the failure is new.</summary>
    public bool SetFailed(Digest target, CopyState state, string message)
    {
        var before = _copies.GetValueOrDefault(target);
        _copies[target] = new Copy(state, message, null);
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

    public bool HasBlob(Digest blob) => _copies.Values.Any(copy => copy.Blobs?.Contains(blob) == true);

    public LoadedCopy Describe(Digest target)
    {
        var copy = _copies.GetValueOrDefault(target);
        return new LoadedCopy { Digest = target.ToString(), State = copy?.State ?? CopyState.Copying, Message = copy?.Message ?? "" };
    }

    private sealed record Copy(CopyState State, string Message, IReadOnlySet<Digest>? Blobs);
}
