namespace Peili.Operator.Features.Delivery;

/// <summary>An image that a node needs.</summary>
/// <param name="Name">Its name as containerd spells it.</param>
/// <param name="Digest">The digest of its index, manifest or config. A source with other content under the name is skipped.</param>
internal sealed record WantedImage(string Name, string Digest);
