using Peili.AgentApi;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>A parsed <see cref="LoadEntry"/>.</summary>
internal sealed record LoadedImage(LoadEntry Entry, ImageReference Reference, Descriptor Target, IReadOnlySet<Digest> Manifests)
{
    /// <summary>containerd's name, with a tag or a digest.</summary>
    public string Name { get; } = Entry.ByDigest ? Reference.ToString() : Entry.Name;

    public ContentRequest Request => ContentRequest.For(Reference);

    public Digest Digest => Target.Digest;

    /// <exception cref="ArgumentException">The name or a digest is malformed.</exception>
    public static LoadedImage Parse(LoadEntry entry)
    {
        if (ImageReference.ParseStored(entry.Name) is not { Digest: null } byTag)
        {
            throw new ArgumentException($"{entry.Name} is not a name with registry and tag", nameof(entry));
        }

        var target = new Descriptor(entry.MediaType, ParseDigest(entry.Digest), entry.TargetSize);
        var manifests = entry.Manifests.Select(ParseDigest).Append(target.Digest).ToHashSet();
        return new LoadedImage(entry, entry.ByDigest ? byTag.WithDigest(target.Digest) : byTag, target, manifests);
    }

    public NameWithoutRegistry ToName() => new(Reference, Digest, Manifests, Entry.Resolves);

    /// <summary>Returns an entry for each name that a node may have. An agent of 0.4.0 creates the stand-in tag of a digest.</summary>
    public IEnumerable<LoadEntry> ListRecords() =>
        Entry.ByDigest ? [Entry, new LoadEntry(Entry) { Name = Name, ByDigest = false }] : [Entry];

    private static Digest ParseDigest(string text) =>
        Digest.TryParse(text, out var digest) ? digest : throw new ArgumentException($"{text} is not a digest", nameof(text));
}
