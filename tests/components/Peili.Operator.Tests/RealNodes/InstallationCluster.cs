namespace Peili.Operator.Tests.RealNodes;

/// <summary>The tests that install Peili into one <see cref="EmptyRealCluster"/>, in turn.</summary>
[CollectionDefinition]
public sealed class InstallationCluster : ICollectionFixture<EmptyRealCluster>;
