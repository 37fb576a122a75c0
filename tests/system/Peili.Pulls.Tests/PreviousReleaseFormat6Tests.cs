using Peili.Pulls.Tests.Layers;

namespace Peili.Pulls.Tests;

public sealed class PreviousReleaseFormat6Tests(DiscardingCluster2_1 nodes)
    : PreviousReleaseImagesTests(nodes, "0.6.0"), IClassFixture<DiscardingCluster2_1>;
