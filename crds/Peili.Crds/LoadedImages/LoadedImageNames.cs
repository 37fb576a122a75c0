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

    /// <summary>The highest number of loaded names in a cluster.</summary>
    public const int MaxNames = 2000;

    /// <summary>Returns true for a name with a registry, and either a tag or a digest.</summary>
    public static bool IsValid(string image) => image is { Length: <= MaxLength }
        && FieldCheck.Matches(Patterns.LoadedName, image) && ImageReference.ParseStored(image) is not null;

    /// <summary>
    /// Returns true if no prefix allows a name, because it may be one of Peili's own images or a sandbox image. The operator also refuses
    /// the repositories that the cluster uses for these.
    /// </summary>
    public static bool IsReserved(ImageReference image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var isOwnDomain = $".{image.Registry}".EndsWith(".peili.invalid", StringComparison.Ordinal) && image.Registry != DefaultDomain;
        return isOwnDomain || image.BaseName is "peili-agent" or "peili-operator" or "pause";
    }

    /// <inheritdoc cref="IsReserved(ImageReference)"/>
    /// <exception cref="FormatException">The name is not valid.</exception>
    public static bool IsReserved(string image) => IsReserved(Parse(image));

    /// <summary>Returns true if only loading can supply a name, because no registry can have its domain (RFC 6761).</summary>
    public static bool NeedsLoading(ImageReference image)
    {
        ArgumentNullException.ThrowIfNull(image);
        return image.Registry.EndsWith(".invalid", StringComparison.Ordinal) && !IsReserved(image);
    }

    /// <summary>Returns true if a name is in one of the registries or repositories.</summary>
    public static bool IsAllowed(IEnumerable<string> prefixes, string image) =>
        ImageReference.ParseStored(image) is { } name && prefixes.Any(prefix => RepositoryPrefix.Covers(prefix, name.QualifiedRepository));

    /// <summary>Reads a valid name. It is containerd's name as it is written, without Docker's defaults.</summary>
    /// <exception cref="FormatException">The name is not valid.</exception>
    public static ImageReference Parse(string image) =>
        ImageReference.ParseStored(image) ?? throw new FormatException($"{image} {Patterns.LoadedNameMessage}");

    /// <summary>Returns a valid name without its tag or digest.</summary>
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
