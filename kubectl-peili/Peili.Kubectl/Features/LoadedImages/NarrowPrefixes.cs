namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Finds the prefixes that allow a set of repositories, and as little else as the limit on their number permits.</summary>
internal static class NarrowPrefixes
{
    /// <summary>Returns the repositories themselves if they fit; null if not even their registries do.</summary>
    public static IReadOnlyList<string>? Find(IEnumerable<string> repositories, int maxCount)
    {
        var prefixes = new SortedSet<string>(repositories, StringComparer.Ordinal);
        prefixes.ExceptWith([.. prefixes.Where(prefix => ParentsOf(prefix).Any(prefixes.Contains))]);
        while (prefixes.Count > maxCount)
        {
            // The deepest parent allows the least. Among those, the one with the most children leaves the most others exact.
            var widened = prefixes.SelectMany(prefix => ParentsOf(prefix).Select(parent => (Parent: parent, Child: prefix)))
                .GroupBy(pair => pair.Parent, pair => pair.Child, StringComparer.Ordinal)
                .Where(children => children.Count() > 1)
                .MaxBy(children => (children.Key.Count('/'), children.Count()));
            if (widened is null)
            {
                return null;
            }

            prefixes.ExceptWith(widened);
            prefixes.Add(widened.Key);
        }

        return [.. prefixes];
    }

    private static IEnumerable<string> ParentsOf(string prefix)
    {
        for (var end = prefix.IndexOf('/'); end > 0; end = prefix.IndexOf('/', end + 1))
        {
            yield return prefix[..end];
        }
    }
}
