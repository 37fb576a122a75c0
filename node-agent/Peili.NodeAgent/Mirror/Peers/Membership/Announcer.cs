using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Tells the overlay what containerd has committed, and takes back what it has no more.</summary>
internal sealed class Announcer(ImageStoreWatcher watcher, RegistryPolicy policy, ClusterOverlay overlay)
{
    private ImageStoreSnapshot _announced = ImageStoreSnapshot.Empty;
    private int _count;

    /// <summary>How many keys the other nodes are told of.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Follows containerd's image store until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var node = await overlay.WaitForStartAsync(cancellationToken);
        await foreach (var snapshot in watcher.WatchAsync(cancellationToken))
        {
            var (added, removed) = AnnouncedKeys.Compare(_announced, snapshot, policy);
            node.Withdraw([.. removed]);
            node.Announce([.. added]);
            Interlocked.Add(ref _count, added.Count - removed.Count);
            _announced = snapshot;
        }
    }
}
