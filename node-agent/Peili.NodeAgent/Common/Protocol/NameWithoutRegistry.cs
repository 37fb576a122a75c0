namespace Peili.NodeAgent.Common.Protocol;

/// <summary>An entry of <see cref="NamesWithoutRegistry"/>.</summary>
/// <param name="Reference">The name, with a tag or a digest.</param>
/// <param name="Digest">The manifest or index that it resolves to.</param>
/// <param name="Manifests">That digest, and those of the manifests below it.</param>
/// <param name="Resolves">False while the image is still being uploaded.</param>
internal sealed record NameWithoutRegistry(ImageReference Reference, Digest Digest, IReadOnlySet<Digest> Manifests, bool Resolves);
