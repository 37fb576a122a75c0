using System.Text.RegularExpressions;

namespace Peili.Oci;

/// <summary>
/// Which images are mirrored: those of the listed registries, or of all if none is listed, unless a filter matches their name.
/// Agents enforce this rule; operator and plugin use it to predict what agents do.
/// </summary>
public sealed partial class MirrorPolicy
{
    /// <summary>Stands for any port that a filter matches by a pattern, such as <c>:[0-9]+</c>.</summary>
    private const string SamplePort = ":5000";

    private readonly HashSet<string> _registries;
    private readonly Regex[] _filters;

    /// <summary>The registries as containerd writes them into the labels of blobs: without a port.</summary>
    private readonly HashSet<string> _hosts;

    /// <summary>The ports that a label may have lost.</summary>
    private readonly string[] _ports;

    /// <summary>Creates the rule from the <c>registries</c> and <c>filters</c> of a RegistryMirror or an agent.</summary>
    public MirrorPolicy(IEnumerable<string> registries, IEnumerable<Regex> filters)
    {
        _registries = new HashSet<string>(registries, StringComparer.OrdinalIgnoreCase);
        _filters = [.. filters];
        _hosts = new HashSet<string>(_registries.Select(RegistryName.WithoutPort), StringComparer.OrdinalIgnoreCase);
        var texts = _registries.Concat(_filters.Select(filter => filter.ToString()));
        var ports = texts.SelectMany(text => Port().Matches(text)).Select(match => match.Value);
        _ports = [.. ports.Append(SamplePort).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>True if every image is mirrored.</summary>
    public bool IsUnrestricted => _registries.Count == 0 && _filters.Length == 0;

    /// <summary>Returns why an image is not mirrored; null if it is.</summary>
    /// <param name="image">The name that is pulled.</param>
    /// <param name="target">What its tag stands for, if known. containerd goes on by that digest, so filters apply to both names.</param>
    public MirrorExclusion? FindExclusion(ImageReference image, Digest? target = null)
    {
        if (!IsListed(_registries, image.Registry))
        {
            return new MirrorExclusion(Filter: null);
        }

        var filter = _filters.Length == 0 ? null : FindFilter(image.ToString());
        if (filter is null && image.Digest is null && target is { } digest)
        {
            filter = FindFilter(image.WithDigest(digest).ToString());
        }

        return filter is null ? null : new MirrorExclusion(filter);
    }

    /// <summary>Returns true if a blob may be mirrored because it has this name in containerd's store.</summary>
    /// <param name="name">The name of an image, which can be any text, or <c>host/repository@digest</c> from a blob's label.</param>
    /// <param name="digest">The blob.</param>
    public bool AllowsStored(string name, Digest digest)
    {
        // CRI names every image a second time, by its ID. No filter would match that name.
        if (Digest.TryParse(name, out _))
        {
            return false;
        }

        var parts = NameParts.Split(name);
        if (parts.First is { } host && parts.Digest is not null && RegistryName.WithoutPort(host) == host)
        {
            return AllowsLabel(host, name[host.Length..]);
        }

        return IsListed(_registries, parts.First) && FindFilter(name) is null && FindFilter($"{parts.Path}@{digest}") is null;
    }

    [GeneratedRegex(":[0-9]{1,5}", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Port();

    private static bool IsListed(HashSet<string> list, string? registry) =>
        list.Count == 0 || (registry is not null && list.Contains(registry));

    /// <summary>A label lacks the registry's port, so a filter counts if it matches with any port.</summary>
    private bool AllowsLabel(string host, string rest) =>
        IsListed(_hosts, host) && FindFilter(host + rest) is null && _ports.All(port => FindFilter(host + port + rest) is null);

    private Regex? FindFilter(string name) => Array.Find(_filters, filter => filter.IsMatch(name));
}
