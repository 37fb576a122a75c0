using Peili.Pulls.Tests.Layers;

namespace Peili.Pulls.Tests.Features.ImageSets;

#pragma warning disable MA0048 // Tests that differ in one word.

public sealed class StagingTests1_6(DiscardingCluster1_6 nodes) : StagingTests(nodes), IClassFixture<DiscardingCluster1_6>;

public sealed class StagingTests1_7(DiscardingCluster1_7 nodes) : StagingTests(nodes), IClassFixture<DiscardingCluster1_7>;

#pragma warning restore MA0048
