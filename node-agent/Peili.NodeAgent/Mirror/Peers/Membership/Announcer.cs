using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Tells the overlay what containerd has listed, and takes back what it has no more.</summary>
internal sealed class Announcer(ImageStoreWatcher watcher, RegistryPolicy policy, ClusterOverlay overlay, Announcements announcements)
{
    private ImageStoreSnapshot _announced = ImageStoreSnapshot.Empty;

    /// <summary>Follows containerd's image store until <paramref name="cancellationToken"/> fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await overlay.WaitForStartAsync(cancellationToken);
        await foreach (var snapshot in watcher.WatchAsync(cancellationToken))
        {
            var (added, removed) = AnnouncedKeys.Compare(_announced, snapshot, policy);
            announcements.Update(added, removed);
            _announced = snapshot;
        }
    }
}
