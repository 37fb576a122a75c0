using Peili.AgentApi;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Pinning;
using Peili.NodeAgent.Mirror.Node.Disk;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ImageSets.Pinning;

/// <summary>Reports to the operator which copies this node cannot pin.</summary>
internal sealed class PinningReport(PinnedCopies copies, ImageStoreWatcher watcher, NodeDisk disk) : IStatusSource
{
    public void AddEssentials(StatusReply status)
    {
        status.Pinning = copies.Report();
        if (!disk.MayWrite)
        {
            status.Pinning.Obstacle = "the node is only inspected, or was released";
        }
        else if (ReleaseNumber.TryParse(watcher.State.Version?.Version, out var release) && !ImagePins.IsSupported(release))
        {
            status.Pinning.Obstacle = "pins need containerd 1.6.25, 1.7.10 or newer";
        }
    }
}
