using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// The blobs and tags that other nodes are told of. They come from containerd's lists, which lag. Other nodes may be waiting for a
/// download, so its blob is announced ahead of the lists, when containerd commits it. Thread-safe.
/// </summary>
internal sealed class Announcements(IOverlayHost overlay)
{
    private readonly Lock _lock = new();

    /// <summary>The blobs that were announced ahead, and that no list has had since.</summary>
    private readonly Dictionary<DirectoryKey, Digest> _unlisted = [];
    private int _listed;

    /// <summary>The number of announced keys.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _listed + _unlisted.Count;
            }
        }
    }

    /// <summary>Announces a blob that was just committed. That ends this node's role at the trackers, so it is never skipped.</summary>
    public void AddCommitted(Digest blob)
    {
        var key = AnnouncedKeys.Of(blob);
        lock (_lock)
        {
            if (overlay.Node?.HasAnnounced(key) == false)
            {
                _unlisted[key] = blob;
            }

            overlay.Node?.Announce(key);
        }
    }

    /// <summary>Announces the difference between two lists.</summary>
    public void Update(IReadOnlyCollection<DirectoryKey> added, IReadOnlyCollection<DirectoryKey> removed)
    {
        lock (_lock)
        {
            List<DirectoryKey> untold = new(added.Count);
            foreach (var key in added)
            {
                if (!_unlisted.Remove(key))
                {
                    untold.Add(key);
                }
            }

            overlay.Node?.Withdraw([.. removed]);
            overlay.Node?.Announce([.. untold]);
            _listed += added.Count - removed.Count;
        }
    }

    /// <summary>Withdraws the blobs that were announced ahead, and that no list will have.</summary>
    /// <param name="isExpected">Returns false for a blob that was deleted, or that should have been listed by now.</param>
    public void WithdrawUnlisted(Func<Digest, bool> isExpected)
    {
        lock (_lock)
        {
            foreach (var (key, blob) in _unlisted)
            {
                if (!isExpected(blob))
                {
                    _unlisted.Remove(key);
                    overlay.Node?.Withdraw(key);
                }
            }
        }
    }
}
