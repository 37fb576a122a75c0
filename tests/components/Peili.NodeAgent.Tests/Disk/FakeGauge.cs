using Peili.NodeAgent.Mirror.Node.Disk;

namespace Peili.NodeAgent.Tests.Disk;

/// <summary>Reports one fixed state of the content store's disk.</summary>
internal sealed class FakeGauge(DiskSpace space) : IDiskGauge
{
    public DiskSpace ReadContentStore() => space;

    public DiskSpace? ReadSnapshots() => null;
}
