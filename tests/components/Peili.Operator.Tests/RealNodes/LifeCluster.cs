namespace Peili.Operator.Tests.RealNodes;

/// <summary>The tests that share one installation, and may change its RegistryMirror or replace its nodes.</summary>
[CollectionDefinition]
public sealed class LifeCluster : ICollectionFixture<SharedRealCluster>;
