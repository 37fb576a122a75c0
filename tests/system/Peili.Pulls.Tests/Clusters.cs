using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;

namespace Peili.Pulls.Tests;

#pragma warning disable MA0048 // Fixtures that differ in one word.
public sealed class Cluster1_6() : MirroredCluster(new ClusterOptions { Node = new NodeOptions { Containerd = ContainerdRelease.V1_6 } });

public sealed class Cluster1_7() : MirroredCluster(new ClusterOptions { Node = new NodeOptions { Containerd = ContainerdRelease.V1_7 } });

public sealed class Cluster2_1() : MirroredCluster(new ClusterOptions { Node = new NodeOptions { Containerd = ContainerdRelease.V2_1 } });

/// <summary>The classes that share three nodes. A class that damages or reconfigures containerd has nodes of its own.</summary>
[CollectionDefinition]
public sealed class SharedNodes1_6 : ICollectionFixture<Cluster1_6>;

/// <inheritdoc cref="SharedNodes1_6"/>
[CollectionDefinition]
public sealed class SharedNodes1_7 : ICollectionFixture<Cluster1_7>;

/// <inheritdoc cref="SharedNodes1_6"/>
[CollectionDefinition]
public sealed class SharedNodes2_1 : ICollectionFixture<Cluster2_1>;

/// <summary>Content is not shared between containerd's namespaces, and there is no IPv4 but on loopback.</summary>
public sealed class IsolatedCluster1_6() : MirroredCluster(IsolatedOptions(ContainerdRelease.V1_6));

/// <inheritdoc cref="IsolatedCluster1_6"/>
public sealed class IsolatedCluster1_7() : MirroredCluster(IsolatedOptions(ContainerdRelease.V1_7));

/// <inheritdoc cref="IsolatedCluster1_6"/>
public sealed class IsolatedCluster2_1() : MirroredCluster(IsolatedOptions(ContainerdRelease.V2_1));

/// <summary>containerd fetches every layer in parallel pieces, each a range with an open end that is closed early.</summary>
public sealed class ParallelFetchCluster() : MirroredCluster(new ClusterOptions
{
    Node = new NodeOptions { Containerd = ContainerdRelease.V2_1, Settings = new ContainerdSettings { ConcurrentLayerFetchBuffer = 1024 * 1024 } },
});

/// <summary>Nodes that all want one image.</summary>
public abstract class Herd(ContainerdRelease release)
    : MirroredCluster(new ClusterOptions { Nodes = 5, Node = new NodeOptions { Containerd = release } });

/// <summary>Its agents have the longest <c>--relay-wait</c>.</summary>
public sealed class Herd1_6() : Herd(ContainerdRelease.V1_6)
{
    /// <inheritdoc/>
    protected override IReadOnlyList<string> Arguments { get; } = ["--relay-wait", "1m"];
}

/// <summary>Its agents have the default <c>--relay-wait</c>.</summary>
public sealed class Herd2_1() : Herd(ContainerdRelease.V2_1);

/// <summary>As many nodes as tell a cluster from a handful.</summary>
public sealed class ManyNodes()
    : MirroredCluster(new ClusterOptions { Nodes = Count, Node = new NodeOptions { Containerd = ContainerdRelease.V1_6 } })
{
    public static int Count => TestScope.IsAll ? 30 : 12;

    /// <summary>What so many programs compile anew in the background after every start would keep two processors busy.</summary>
    protected override IReadOnlyDictionary<string, string> Environment { get; } = new Dictionary<string, string> { ["DOTNET_TieredCompilation"] = "0" };
}

/// <summary>One node, whose containerd is configured in every way there is.</summary>
public abstract class SingleNode(ContainerdRelease release) : MirroredCluster(new ClusterOptions { Nodes = 1, Node = new NodeOptions { Containerd = release } })
{
    /// <inheritdoc/>
    protected override bool WritesHosts => false;
}

/// <inheritdoc/>
public sealed class SingleNode1_6() : SingleNode(ContainerdRelease.V1_6);

/// <inheritdoc/>
public sealed class SingleNode1_7() : SingleNode(ContainerdRelease.V1_7);

/// <inheritdoc/>
public sealed class SingleNode2_1() : SingleNode(ContainerdRelease.V2_1);
#pragma warning restore MA0048
