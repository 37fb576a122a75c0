using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;

namespace Peili.Pulls.Tests.Layers;

#pragma warning disable MA0048 // Fixtures and tests that differ in one word.

/// <summary>Two nodes with the settings of EKS, whose containerd collects garbage as often as it can.</summary>
public abstract class DiscardingCluster(ContainerdRelease release) : MirroredCluster(new ClusterOptions
{
    Nodes = 2,
    Node = new NodeOptions
    {
        Containerd = release,
        Settings = new ContainerdSettings
        {
            DiscardUnpackedLayers = true,
            ConfigPathIsList = true,
            ExtraToml = """
                [plugins."io.containerd.gc.v1.scheduler"]
                  pause_threshold = 0.5
                  mutation_threshold = 1
                """,
        },
    },
})
{
    /// <summary>The disk of this machine may be full to any degree.</summary>
    protected override IReadOnlyDictionary<string, string> Environment { get; } =
        new Dictionary<string, string> { ["PEILI_KEEP_LAYERS_RELEASE_PERCENT"] = "100" };
}

public sealed class DiscardingCluster1_6() : DiscardingCluster(ContainerdRelease.V1_6);

public sealed class DiscardingCluster1_7() : DiscardingCluster(ContainerdRelease.V1_7);

public sealed class DiscardingCluster2_1() : DiscardingCluster(ContainerdRelease.V2_1);

public sealed class KeptLayersTests1_6(DiscardingCluster1_6 nodes) : KeptLayersTests(nodes), IClassFixture<DiscardingCluster1_6>;

public sealed class KeptLayersTests1_7(DiscardingCluster1_7 nodes) : KeptLayersTests(nodes), IClassFixture<DiscardingCluster1_7>;

#pragma warning restore MA0048
