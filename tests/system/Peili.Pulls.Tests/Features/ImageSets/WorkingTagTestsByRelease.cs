namespace Peili.Pulls.Tests.Features.ImageSets;

#pragma warning disable MA0048 // Tests that differ in one word.

public sealed class WorkingTagTests1_7(Cluster1_7 nodes) : WorkingTagTests(nodes), IClassFixture<Cluster1_7>;

public sealed class WorkingTagTests2_1(Cluster2_1 nodes) : WorkingTagTests(nodes), IClassFixture<Cluster2_1>;

#pragma warning restore MA0048
