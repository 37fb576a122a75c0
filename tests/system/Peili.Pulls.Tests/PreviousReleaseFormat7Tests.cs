using Peili.Pulls.Tests.Layers;

namespace Peili.Pulls.Tests;

public sealed class PreviousReleaseFormat7Tests(DiscardingCluster2_1 nodes)
    : PreviousReleaseImagesTests(nodes, "0.7.0"), IClassFixture<DiscardingCluster2_1>;
