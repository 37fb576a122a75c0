using Peili.AgentApi;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>A parsed <see cref="LoadEntry"/>.</summary>
internal sealed record LoadedImage(LoadEntry Entry, ContentRequest Request, Descriptor Target, IReadOnlySet<Digest> Manifests)
{
    public string Name => Entry.Name;

    public Digest Digest => Target.Digest;

    /// <exception cref="ArgumentException">The name or a digest is malformed.</exception>
    public static LoadedImage Parse(LoadEntry entry) => new(
        entry,
        ContentRequest.Parse(entry.Name) is { Digest: null } request
            ? request
            : throw new ArgumentException($"{entry.Name} is not a name with registry and tag", nameof(entry)),
        new Descriptor(entry.MediaType, ParseDigest(entry.Digest), entry.TargetSize),
        entry.Manifests.Append(entry.Digest).Select(ParseDigest).ToHashSet());

    private static Digest ParseDigest(string text) =>
        Digest.TryParse(text, out var digest) ? digest : throw new ArgumentException($"{text} is not a digest", nameof(text));
}
