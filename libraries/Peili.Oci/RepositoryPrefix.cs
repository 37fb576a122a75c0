namespace Peili.Oci;

/// <summary>A registry or a repository that stands for itself and all repositories below it: <c>registry.k8s.io</c>, <c>quay.io/team</c>.</summary>
public static class RepositoryPrefix
{
    private const string OfficialImages = $"{RegistryName.DockerHub}/{ImageReference.OfficialPrefix}";

    /// <summary>Adds the registry if there is none: <c>redis</c> is <c>docker.io/redis</c>. Returns null for an invalid prefix.</summary>
    public static string? Normalize(string text)
    {
        var first = text.Split('/')[0];
        var hasRegistry = first.AsSpan().ContainsAny('.', ':') || first == "localhost";
        var registry = hasRegistry ? first : RegistryName.DockerHub;
        var path = hasRegistry ? text[first.Length..] : $"/{text}";
        if (path.EndsWith('/'))
        {
            path = path[..^1];
        }

        var isValid = first.Length > 0 && RegistryName.IsValid(registry) && path.Split('/').Skip(1).All(IsPathPart);
        return isValid ? registry + path : null;
    }

    /// <summary>Returns true if <c>registry/repository</c> is the prefix or lies below it.</summary>
    public static bool Covers(string prefix, string qualifiedRepository) =>
        $"{qualifiedRepository}/".StartsWith($"{prefix}/", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns true if one of the prefixes covers <c>registry/repository</c>, or is its short name: <c>docker.io/redis</c> also stands for
    /// <c>docker.io/library/redis</c>.
    /// </summary>
    public static bool AnyMatches(IReadOnlyList<string> prefixes, string qualifiedRepository) =>
        prefixes.Count > 0 && prefixes.Any(prefix => Covers(prefix, qualifiedRepository) || IsShortName(prefix, qualifiedRepository));

    private static bool IsShortName(string prefix, string qualifiedRepository) =>
        qualifiedRepository.StartsWith(OfficialImages, StringComparison.OrdinalIgnoreCase)
        && prefix.Equals($"{RegistryName.DockerHub}/{qualifiedRepository[OfficialImages.Length..]}", StringComparison.OrdinalIgnoreCase);

    /// <summary>As the schema of a RegistryMirror, this accepts any run of separators between two letters or digits.</summary>
    private static bool IsPathPart(string part) =>
        part.Length > 0 && IsLetterOrDigit(part[0]) && IsLetterOrDigit(part[^1])
        && part.All(character => IsLetterOrDigit(character) || character is '.' or '_' or '-');

    private static bool IsLetterOrDigit(char character) => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character);
}
