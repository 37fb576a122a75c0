using Peili.LocalCluster.Containerd;

namespace Peili.Pulls.Tests;

#pragma warning disable MA0048 // The same tests on each release: classes that differ in one word.
public sealed class ProxiedCluster1_6() : MirroredCluster(ProxyTests.Options(ContainerdRelease.V1_6));

public sealed class ProxiedCluster1_7() : MirroredCluster(ProxyTests.Options(ContainerdRelease.V1_7));

public sealed class ProxiedCluster2_1() : MirroredCluster(ProxyTests.Options(ContainerdRelease.V2_1));

public sealed class ProxyTests1_6(ProxiedCluster1_6 nodes) : ProxyTests(nodes), IClassFixture<ProxiedCluster1_6>;

public sealed class ProxyTests1_7(ProxiedCluster1_7 nodes) : ProxyTests(nodes), IClassFixture<ProxiedCluster1_7>;

public sealed class ProxyTests2_1(ProxiedCluster2_1 nodes) : ProxyTests(nodes), IClassFixture<ProxiedCluster2_1>;
#pragma warning restore MA0048
