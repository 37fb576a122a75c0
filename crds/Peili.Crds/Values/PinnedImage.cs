using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>An image reference with registry and digest, as containerd requests it.</summary>
/// <param name="Registry">The registry's host or host:port.</param>
/// <param name="Repository">The repository in that registry.</param>
/// <param name="Digest">The digest of the index or manifest.</param>
public sealed record PinnedImage(string Registry, string Repository, string Digest)
{
    /// <summary>Parses a reference, and drops its tag. Returns null if it lacks the registry or the digest.</summary>
    public static PinnedImage? Parse(string reference)
    {
        ArgumentNullException.ThrowIfNull(reference);
        if (!FieldCheck.Matches(Patterns.PinnedImage, reference))
        {
            return null;
        }

        var (slash, at) = (reference.IndexOf('/'), reference.IndexOf('@'));
        var registry = reference[..slash] is "index.docker.io" ? "docker.io" : reference[..slash];
        var repository = reference[(slash + 1)..at].Split(':')[0];
        var isOfficial = registry == "docker.io" && !repository.Contains('/');
        return new PinnedImage(registry, isOfficial ? $"library/{repository}" : repository, reference[(at + 1)..]);
    }

    /// <summary>The reference without a tag. containerd 2.3.0 starts no pod if its sandbox image has both a tag and a digest.</summary>
    public override string ToString() => $"{Registry}/{Repository}@{Digest}";
}
