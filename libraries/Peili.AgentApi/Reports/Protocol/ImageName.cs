using System.Text.RegularExpressions;

namespace Peili.NodeAgent.Protocol;

/// <summary>Names of images as containerd has them: <c>host/repository:tag</c>, spelt out.</summary>
internal static partial class ImageName
{
    /// <summary>The registry of names without one.</summary>
    public const string DefaultRegistry = "docker.io";

    private const string DefaultTag = "latest";

    /// <summary>Where the default registry has names without a slash.</summary>
    public const string Official = "library/";

    /// <summary>Whether the name is a registry's tag: not an id, not by digest, not without a host.</summary>
    public static bool IsTagged(string name)
    {
        var slash = name.IndexOf('/');
        return slash > 0 && !name.Contains('@') && name.LastIndexOf(':') > name.LastIndexOf('/') && !name.EndsWith(':');
    }

    /// <summary>
    /// Spells out what a person writes, as Docker reads it: <c>redis</c> is <c>docker.io/library/redis:latest</c>. A digest replaces the
    /// tag, as in the names that the kubelet gives images. A bare digest stays as it is.
    /// </summary>
    public static string SpellOut(string reference)
    {
        if (reference.StartsWith("sha256:", StringComparison.Ordinal))
        {
            return reference;
        }

        if (reference.IndexOf('@', StringComparison.Ordinal) is > 0 and var at)
        {
            var tagged = SpellOut(reference[..at]);
            return $"{tagged[..tagged.LastIndexOf(':')]}{reference[at..]}";
        }

        var slash = reference.IndexOf('/');
        var (registry, path) = slash > 0 && IsRegistry(reference[..slash])
            ? (reference[..slash], reference[(slash + 1)..])
            : (DefaultRegistry, reference);
        var named = registry is DefaultRegistry or $"index.{DefaultRegistry}"
            ? $"{DefaultRegistry}/{(path.Contains('/') ? string.Empty : Official)}{path}"
            : reference;
        return named.LastIndexOf(':') > named.LastIndexOf('/') ? named : $"{named}:{DefaultTag}";
    }

    /// <summary>Reads a registry, or a repository with or without one: <c>redis</c> is <c>docker.io/redis</c>. Null if it is neither, such as a name with a tag.</summary>
    public static string? ReadGroup(string text)
    {
        var slash = text.IndexOf('/');
        var first = slash < 0 ? text : text[..slash];
        var (registry, path) = IsRegistry(first) ? (first, text[first.Length..]) : (DefaultRegistry, $"/{text}");
        return text.Length > 0 && RegistryName.IsValid(registry) && Path().IsMatch(path) ? $"{registry}{path.TrimEnd('/')}" : null;
    }

    /// <summary>Whether a repository is one that <see cref="ReadGroup"/> returned, or below it. Docker Hub's official images have two names: <c>docker.io/redis</c> is in <c>library</c>.</summary>
    public static bool IsIn(string group, string registry, string repository) =>
        $"{registry}/{repository}/".StartsWith($"{group}/", StringComparison.OrdinalIgnoreCase)
        || (repository.StartsWith(Official, StringComparison.Ordinal) && group.Equals($"{DefaultRegistry}/{repository[Official.Length..]}", StringComparison.OrdinalIgnoreCase)
            && registry.Equals(DefaultRegistry, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns true if <c>registry/repository</c> is in one of the groups.</summary>
    public static bool IsInAny(IReadOnlyList<string> groups, string qualifiedRepository) =>
        groups.Count > 0 && qualifiedRepository.Split('/', 2) is [var registry, var repository]
        && groups.Any(group => IsIn(group, registry, repository));

    /// <summary>Whether the first part of a name is a registry, by Docker's rule.</summary>
    public static bool IsRegistry(string first) => first.Contains('.') || first.Contains(':') || first == "localhost";

    [GeneratedRegex("^(/[a-z0-9]([a-z0-9._-]*[a-z0-9])?)*/?$", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Path();
}
