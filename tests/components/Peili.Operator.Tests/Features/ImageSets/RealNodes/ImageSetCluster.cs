using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>The tests of ImageSets that share one cluster.</summary>
[CollectionDefinition(nameof(ImageSetCluster))]
public sealed class ImageSetCluster : ICollectionFixture<SharedRealCluster>;
