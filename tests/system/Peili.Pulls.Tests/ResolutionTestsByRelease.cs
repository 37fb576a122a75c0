namespace Peili.Pulls.Tests;

#pragma warning disable MA0048 // The same tests on each release: classes that differ in one word.
[Collection(typeof(SharedNodes1_6))]
public sealed class ResolutionTests1_6(Cluster1_6 nodes) : ResolutionTests(nodes);

[Collection(typeof(SharedNodes1_7))]
public sealed class ResolutionTests1_7(Cluster1_7 nodes) : ResolutionTests(nodes);

[Collection(typeof(SharedNodes2_1))]
public sealed class ResolutionTests2_1(Cluster2_1 nodes) : ResolutionTests(nodes);
#pragma warning restore MA0048
