using System.Diagnostics.CodeAnalysis;

namespace Peili.Oci;

/// <summary>
/// The name of an image: a registry, a repository, and a tag or a digest. Two references are equal if containerd gives them the same name,
/// which <see cref="ToString"/> returns.
/// </summary>
public sealed record ImageReference
{
    /// <summary>Docker Hub has the repositories whose names have no slash below this one.</summary>
    internal const string OfficialPrefix = "library/";

    private const string DefaultTag = "latest";
    private const string LegacyDockerHub = "index.docker.io";

    /// <summary>Joins parts that are known to be valid.</summary>
    /// <exception cref="ArgumentException">There is neither a tag nor a digest.</exception>
    public ImageReference(string registry, string repository, string? tag, Digest? digest)
    {
        if (tag is null && digest is null)
        {
            throw new ArgumentException("A reference needs a tag or a digest.", nameof(tag));
        }

        Registry = registry;
        Repository = repository;
        Tag = tag;
        Digest = digest;
    }

    /// <summary>The registry's host, or host and port: <c>docker.io</c>.</summary>
    public string Registry { get; }

    /// <summary>The repository in that registry: <c>library/redis</c>.</summary>
    public string Repository { get; }

    /// <summary>The tag. Beside a digest it is only a remark for people, and may be null.</summary>
    public string? Tag { get; }

    /// <summary>The digest of the index or manifest; null if the tag decides.</summary>
    public Digest? Digest { get; }

    /// <summary>Registry and repository: <c>docker.io/library/redis</c>.</summary>
    public string QualifiedRepository => $"{Registry}/{Repository}";

    /// <summary>The last part of the repository: <c>redis</c>.</summary>
    public string BaseName => Repository[(Repository.LastIndexOf('/') + 1)..];

    /// <summary>Reads a name as in a pod. See <see cref="ParseOrNull"/>.</summary>
    /// <exception cref="FormatException">It is no valid name.</exception>
    public static ImageReference Parse(string text) =>
        ParseOrNull(text) ?? throw new FormatException($"\"{text}\" is not a valid name of an image");

    /// <summary>Reads a name as in a pod. See <see cref="ParseOrNull"/>.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out ImageReference? reference)
    {
        reference = ParseOrNull(text);
        return reference is not null;
    }

    /// <summary>
    /// Reads a name as in a pod, with Docker's defaults: <c>redis</c> is <c>docker.io/library/redis:latest</c>. Returns null for an
    /// invalid name, an image's ID, whole or shortened, and a digest of another algorithm than SHA-256.
    /// </summary>
    public static ImageReference? ParseOrNull(string? text)
    {
        if (text is null || text.StartsWith(Oci.Digest.Prefix, StringComparison.Ordinal) || Oci.Digest.TryParseHex(text, out _))
        {
            return null;
        }

        var parts = NameParts.Split(text);
        var registry = RegistryName.DockerHub;
        var repository = parts.Path;
        if (parts.First is { } first && RegistryName.IsRecognized(first))
        {
            registry = first == LegacyDockerHub ? RegistryName.DockerHub : first;
            repository = parts.Rest;
        }

        if (parts.Tag is null && parts.Digest is null)
        {
            parts = parts with { Tag = DefaultTag };
        }

        return NameGrammar.IsRegistry(registry) ? Create(registry, CompleteRepository(registry, repository), parts) : null;
    }

    /// <summary>
    /// Reads a name as in containerd's store, where no defaults apply: the first part is the registry, and a tag or a digest is
    /// required. Returns null for anything else, such as an image's ID.
    /// </summary>
    public static ImageReference? ParseStored(string? name)
    {
        var parts = NameParts.Split(name ?? "");
        if (parts.First is not { } registry || !RegistryName.IsValid(registry) || (parts.Tag is null && parts.Digest is null))
        {
            return null;
        }

        return Create(registry, parts.Rest, parts);
    }

    /// <summary>Returns containerd's name for the text of a pod. What <see cref="ParseOrNull"/> cannot read is returned as it is.</summary>
    public static string Normalize(string text) => ParseOrNull(text)?.ToString() ?? text;

    /// <summary>Adds <c>library/</c> to the repository of an official image of Docker Hub.</summary>
    public static string CompleteRepository(string registry, string repository) =>
        registry == RegistryName.DockerHub && !repository.Contains('/') ? OfficialPrefix + repository : repository;

    /// <summary>Returns the reference to a digest in the same repository.</summary>
    public ImageReference WithDigest(Digest digest) => new(Registry, Repository, tag: null, digest);

    /// <summary>Returns true if both are in one repository. Hosts are compared without regard to case.</summary>
    public bool HasSameRepository(ImageReference other) =>
        Repository == other.Repository && Registry.Equals(other.Registry, StringComparison.OrdinalIgnoreCase);

    /// <inheritdoc/>
    public bool Equals(ImageReference? other) =>
        other is not null && Registry == other.Registry && Repository == other.Repository && Digest == other.Digest
        && (Digest is not null || Tag == other.Tag);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Registry, Repository, Digest, Digest is null ? Tag : null);

    /// <summary>containerd's name: <c>registry/repository@digest</c>, or without a digest <c>registry/repository:tag</c>.</summary>
    public override string ToString() => Digest is { } digest ? $"{Registry}/{Repository}@{digest}" : $"{Registry}/{Repository}:{Tag}";

    private static ImageReference? Create(string registry, string repository, NameParts parts)
    {
        if (!NameGrammar.IsRepository(repository) || (parts.Tag is not null && !NameGrammar.IsTag(parts.Tag)))
        {
            return null;
        }

        if (parts.Digest is null)
        {
            return new ImageReference(registry, repository, parts.Tag, digest: null);
        }

        return Oci.Digest.TryParse(parts.Digest, out var digest) ? new ImageReference(registry, repository, parts.Tag, digest) : null;
    }
}
