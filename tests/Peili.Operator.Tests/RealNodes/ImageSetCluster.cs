namespace Peili.Operator.Tests.RealNodes;

/// <summary>The tests of ImageSets that share one cluster.</summary>
[CollectionDefinition(nameof(ImageSetCluster))]
public sealed class ImageSetCluster : ICollectionFixture<SharedRealCluster>;
