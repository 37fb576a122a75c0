using Peili.LocalCluster;
using Peili.Pulls.Tests.Layers;

namespace Peili.Pulls.Tests;

public sealed class PreviousReleaseLastFormatTests(DiscardingCluster2_1 nodes)
    : PreviousReleaseImagesTests(nodes, PreviousRelease.Last), IClassFixture<DiscardingCluster2_1>;
