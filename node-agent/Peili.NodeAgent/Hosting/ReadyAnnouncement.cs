using Peili.Containerd;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Hosting;

/// <summary>Prints the one line <c>ready</c> on standard output, once the agent serves what containerd holds, and tells systemd.</summary>
internal sealed class ReadyAnnouncement(ImageStoreWatcher watcher, ClusterOverlay overlay, SystemdNotifier? systemd = null, HostsKeeper? hosts = null)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await WaitUntilReadyAsync(cancellationToken);
        systemd?.Notify("READY=1");
        await Console.Out.WriteLineAsync("ready".AsMemory(), cancellationToken);
        await Console.Out.FlushAsync(cancellationToken);
    }

    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await watcher.WaitForFirstListAsync(cancellationToken);
        await overlay.WaitForStartAsync(cancellationToken);
        await (hosts?.WaitForFirstWriteAsync(cancellationToken) ?? Task.CompletedTask);
    }
}
