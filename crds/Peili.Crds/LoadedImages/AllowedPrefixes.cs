using System.Runtime.CompilerServices;

namespace Peili.Crds;

/// <summary>The prefixes of a <see cref="LoadedImagesSpec"/> as a set, so that thousands of names are checked quickly.</summary>
public sealed class AllowedPrefixes
{
    private static readonly ConditionalWeakTable<LoadedImagesSpec, AllowedPrefixes> s_sets = [];

    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _prefixes;

    private AllowedPrefixes(IEnumerable<string> prefixes) =>
        _prefixes = prefixes.ToHashSet(StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Returns the set of a spec. It is built once.</summary>
    public static AllowedPrefixes Of(LoadedImagesSpec spec) => s_sets.GetValue(spec, static spec => new AllowedPrefixes(spec.Prefixes));

    /// <summary>Returns true if <c>registry/repository</c> is one of the prefixes, or lies below one.</summary>
    public bool Allow(string qualifiedRepository)
    {
        var path = qualifiedRepository.AsSpan();
        while (!_prefixes.Contains(path))
        {
            var slash = path.LastIndexOf('/');
            if (slash < 0)
            {
                return false;
            }

            path = path[..slash];
        }

        return true;
    }
}
