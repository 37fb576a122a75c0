using Peili.AgentApi;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.LoadedImages;

/// <summary>A parsed <see cref="LoadEntry"/>.</summary>
internal sealed record LoadedImage(LoadEntry Entry, ImageReference Reference, Descriptor Target, IReadOnlySet<Digest> Manifests)
{
    public string Name => Entry.Name;

    public ContentRequest Request => ContentRequest.For(Reference);

    public Digest Digest => Target.Digest;

    /// <exception cref="ArgumentException">The name or a digest is malformed.</exception>
    public static LoadedImage Parse(LoadEntry entry) => new(
        entry,
        ImageReference.ParseStored(entry.Name) is { Digest: null } reference
            ? reference
            : throw new ArgumentException($"{entry.Name} is not a name with registry and tag", nameof(entry)),
        new Descriptor(entry.MediaType, ParseDigest(entry.Digest), entry.TargetSize),
        entry.Manifests.Append(entry.Digest).Select(ParseDigest).ToHashSet());

    private static Digest ParseDigest(string text) =>
        Digest.TryParse(text, out var digest) ? digest : throw new ArgumentException($"{text} is not a digest", nameof(text));
}
