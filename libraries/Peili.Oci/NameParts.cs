namespace Peili.Oci;

/// <summary>The text <c>first/rest:tag@digest</c> taken apart, with nothing checked and nothing added.</summary>
/// <param name="Path">Everything before the tag or the digest.</param>
/// <param name="Tag">Null if there is none.</param>
/// <param name="Digest">Null if there is none.</param>
internal readonly record struct NameParts(string Path, string? Tag, string? Digest)
{
    /// <summary>The path before its first slash; null if it has none.</summary>
    public string? First => Path.IndexOf('/') is >= 0 and var slash ? Path[..slash] : null;

    /// <summary>The path after its first slash; all of it if it has none.</summary>
    public string Rest => Path[(Path.IndexOf('/') + 1)..];

    public static NameParts Split(string text)
    {
        string? digest = null;
        var at = text.IndexOf('@');
        if (at >= 0)
        {
            digest = text[(at + 1)..];
            text = text[..at];
        }

        // A colon before the last slash belongs to the registry's port.
        var colon = text.LastIndexOf(':');
        var hasTag = colon > text.LastIndexOf('/');
        return hasTag ? new NameParts(text[..colon], text[(colon + 1)..], digest) : new NameParts(text, Tag: null, digest);
    }
}
