using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>The real containerd behind <see cref="IUnpacker"/>.</summary>
internal sealed class ContainerdUnpacker(
    AgentOptions options, ContainerdClient containerd, NodeChecker checker, RunningPulls pulls, DiskGauge gauge) : IUnpacker
{
    public async Task<string?> FindSnapshotterAsync(CancellationToken cancellationToken)
    {
        using var cri = new CriClient(options.ContainerdSocket);
        var directory = await cri.GetImageFileSystemAsync(cancellationToken);
        var snapshotter = CriSnapshotter.Find(directory, await containerd.ListPluginsAsync(cancellationToken));
        if (snapshotter?.Name == IUnpacker.Snapshotter)
        {
            gauge.SetSnapshotter(snapshotter);
        }

        return snapshotter?.Name;
    }

    public Task<bool> IsUnpackedAsync(ImageLayer layer, CancellationToken cancellationToken) =>
        CreateUnpacker().IsUnpackedAsync(layer, cancellationToken);

    public Task<long?> MeasureAsync(string snapshotter, ImageLayer layer, CancellationToken cancellationToken) =>
        new LayerUnpacker(containerd, snapshotter, syncsFileSystem: false).MeasureAsync(layer, cancellationToken);

    public Task<long> UnpackAsync(ImageLayer layer, string lease, CancellationToken cancellationToken) =>
        CreateUnpacker().UnpackAsync(layer, lease, cancellationToken);

    public Task WaitForPullsAsync(CancellationToken cancellationToken) => pulls.WaitForNoneAsync(cancellationToken);

    private LayerUnpacker CreateUnpacker() => new(containerd, IUnpacker.Snapshotter, checker.Report?.SyncsPulls == true);
}
