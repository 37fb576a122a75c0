using System.Security.Cryptography;
using System.Text;
using Peili.Crds.Schema;
using Peili.Oci;

namespace Peili.Crds;

/// <summary>The rules for the names of loaded images, which the plugin and the operator share.</summary>
public static class LoadedImageNames
{
    /// <summary>The domain that RegistryMirrors allow by default. No registry can have it (RFC 6761).</summary>
    public const string DefaultDomain = "local.peili.invalid";

    /// <summary>The length of the longest name.</summary>
    public const int MaxLength = 255;

    /// <summary>Returns true for a name with registry and tag.</summary>
    public static bool IsValid(string image) =>
        image is { Length: <= MaxLength } && FieldCheck.Matches(Patterns.TaggedImage, image) && ImageReference.ParseStored(image) is not null;

    /// <summary>Returns true if a name is in one of the registries or repositories.</summary>
    public static bool IsAllowed(IEnumerable<string> prefixes, string image) =>
        ImageReference.ParseStored(image) is { } name && prefixes.Any(prefix => RepositoryPrefix.Covers(prefix, name.QualifiedRepository));

    /// <summary>Reads a valid name. It is containerd's name as it is written, without Docker's defaults.</summary>
    /// <exception cref="FormatException">The name is not valid.</exception>
    public static ImageReference Parse(string image) =>
        ImageReference.ParseStored(image) ?? throw new FormatException($"{image} {Patterns.TaggedImageMessage}");

    /// <summary>Returns a valid name without its tag.</summary>
    public static string RepositoryOf(string image) => Parse(image).QualifiedRepository;

    /// <summary>Derives the name of the object, so that the API server admits only one object for each image.</summary>
    public static string ObjectNameOf(string image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var letters = image[(image.LastIndexOf('/') + 1)..].Take(40).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-');
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(image)).AsSpan(0, 8));
        return $"{string.Concat(letters).ToLowerInvariant()}-{hash}";
    }
}
