namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What somebody asks the mirror for.</summary>
/// <param name="Path">Repository, kind, and tag or digest.</param>
/// <param name="Registry">The upstream registry's host, from containerd's <c>?ns=</c>; null when the client named none.</param>
internal sealed record ContentRequest(RegistryPath Path, string? Registry)
{
    /// <summary>True for the name of a pull that only this node's settings admit. A holder applies its own settings to it.</summary>
    public bool HasNoGrant { get; init; }

    /// <summary>Null if the request has no part in a report of this manifest to its registry.</summary>
    public ReportStep? Report { get; init; }

    public Digest? Digest => Path.Reference.Digest;

    /// <summary><c>host/repository:tag</c> or <c>host/repository@digest</c>, as containerd names images.</summary>
    public string QualifiedName => Digest is { } digest
        ? $"{Registry}/{Path.Repository}@{digest}"
        : $"{Registry}/{Path.Repository}:{Path.Reference.Tag}";

    /// <summary><c>host/repository</c>, as containerd names images.</summary>
    public string QualifiedRepository => $"{Registry}/{Path.Repository}";

    /// <summary>Path and query of the same request to a peer.</summary>
    public string PathAndQuery => Registry is null ? Path.ToString() : $"{Path}?ns={Uri.EscapeDataString(Registry)}";

    /// <summary>The image's name with this tag or digest; null when the client named no registry.</summary>
    public ImageReference? Image => Registry is null ? null : new ImageReference(Registry, Path.Repository, Path.Reference.Tag, Digest);

    /// <summary>The request for an image's manifest or index.</summary>
    public static ContentRequest For(ImageReference image)
    {
        var reference = new RegistryReference(image.Digest, image.Digest is null ? image.Tag : null);
        return new ContentRequest(new RegistryPath(image.Repository, ContentKind.Manifest, reference), image.Registry);
    }

    /// <summary>Parses a name of containerd's store, or a bare digest. Returns null for anything else.</summary>
    public static ContentRequest? Parse(string name)
    {
        if (Oci.Digest.TryParse(name, out var digest))
        {
            return new ContentRequest(new RegistryPath("any", ContentKind.Blob, new RegistryReference(digest, null)), Registry: null);
        }

        return ImageReference.ParseStored(name) is { } image ? For(image) : null;
    }

    /// <summary>The same content, now that its tag is resolved.</summary>
    public ContentRequest At(Digest digest) => this with { Path = Path with { Reference = new RegistryReference(digest, null) } };
}
