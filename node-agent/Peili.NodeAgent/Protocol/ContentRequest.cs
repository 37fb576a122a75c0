using Peili.Containerd;

namespace Peili.NodeAgent.Protocol;

/// <summary>What somebody asks the mirror for.</summary>
/// <param name="Path">Repository, kind, and tag or digest.</param>
/// <param name="Registry">The upstream registry's host, from containerd's <c>?ns=</c>; null when the client named none.</param>
internal sealed record ContentRequest(RegistryPath Path, string? Registry)
{
    public Digest? Digest => Path.Reference.Digest;

    /// <summary><c>host/repository:tag</c> or <c>host/repository@digest</c>, as containerd names images.</summary>
    public string QualifiedName => Digest is { } digest
        ? $"{Registry}/{Path.Repository}@{digest}"
        : $"{Registry}/{Path.Repository}:{Path.Reference.Tag}";

    /// <summary><c>host/repository</c>, as containerd names images.</summary>
    public string QualifiedRepository => $"{Registry}/{Path.Repository}";

    /// <summary>Path and query of the same request to a peer.</summary>
    public string PathAndQuery => Registry is null ? Path.ToString() : $"{Path}?ns={Uri.EscapeDataString(Registry)}";

    /// <summary>Parses a spelled-out image name or a bare digest. Returns null for anything else.</summary>
    public static ContentRequest? Parse(string name)
    {
        if (Containerd.Digest.TryParse(name, out _))
        {
            return RegistryPath.TryParse($"/v2/any/blobs/{name}", out var blob, out _) ? new ContentRequest(blob, null) : null;
        }

        var slash = name.IndexOf('/');
        var end = name.LastIndexOf('@') is var at and > 0 ? at : name.LastIndexOf(':');
        return slash > 0 && end > slash && RegistryName.IsValid(name[..slash])
            && RegistryPath.TryParse($"/v2/{name[(slash + 1)..end]}/manifests/{name[(end + 1)..]}", out var path, out _)
                ? new ContentRequest(path, name[..slash])
                : null;
    }

    /// <summary>The same content, now that its tag is resolved.</summary>
    public ContentRequest At(Digest digest) => this with { Path = Path with { Reference = new RegistryReference(digest, null) } };
}
