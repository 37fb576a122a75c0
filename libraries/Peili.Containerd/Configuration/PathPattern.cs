namespace Peili.Containerd.Configuration;

/// <summary>Finds files as Go's filepath.Glob does: stars, question marks and brackets within one step of the path, sorted.</summary>
internal static class PathPattern
{
    /// <summary>The host's paths that match an absolute pattern.</summary>
    public static IEnumerable<string> Find(HostRoot host, string pattern)
    {
        IEnumerable<string> found = [string.Empty];
        foreach (var step in pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            found = step.AsSpan().IndexOfAny('*', '?', '[') < 0
                ? found.Select(folder => $"{folder}/{step}").Where(path => Path.Exists(host.At(path)))
                : found.SelectMany(folder => Matches(host, folder, step));
        }

        return found;
    }

    private static IEnumerable<string> Matches(HostRoot host, string folder, string step)
    {
        var real = host.At(folder.Length == 0 ? "/" : folder);
        return Directory.Exists(real)
            ? Directory.EnumerateFileSystemEntries(real).Select(entry => Path.GetFileName(entry)).Where(name => IsMatch(step, name))
                .Order(StringComparer.Ordinal).Select(name => $"{folder}/{name}")
            : [];
    }

    /// <summary>One star to come back to is enough: what an earlier one could take as well changes nothing. So no pattern takes long.</summary>
    private static bool IsMatch(ReadOnlySpan<char> pattern, ReadOnlySpan<char> name)
    {
        var (at, next) = (0, 0);
        var (afterStar, from) = (-1, 0);
        while (next < name.Length)
        {
            if (at < pattern.Length && pattern[at] == '*')
            {
                (afterStar, from) = (++at, next);
            }
            else if (at < pattern.Length && Takes(pattern[at..], name[next], out var length))
            {
                at += length;
                next++;
            }
            else if (afterStar >= 0)
            {
                (at, next) = (afterStar, ++from);
            }
            else
            {
                return false;
            }
        }

        return pattern[at..].Trim('*').IsEmpty;
    }

    /// <summary>Whether what the pattern begins with stands for a character, and how long that is.</summary>
    private static bool Takes(ReadOnlySpan<char> pattern, char character, out int length)
    {
        var end = pattern[0] == '[' ? pattern.IndexOf(']') : -1;
        length = end > 0 ? end + 1 : 1;
        return end > 0 ? IsAmong(pattern[1..end], character) : pattern[0] == '?' || pattern[0] == character;
    }

    /// <summary>Characters and ranges; a caret in front stands for all others.</summary>
    private static bool IsAmong(ReadOnlySpan<char> characters, char character)
    {
        var others = characters is ['^', _, ..];
        characters = others ? characters[1..] : characters;
        while (!characters.IsEmpty)
        {
            var isRange = characters is [_, '-', _, ..];
            if (isRange ? character >= characters[0] && character <= characters[2] : character == characters[0])
            {
                return !others;
            }

            characters = characters[(isRange ? 3 : 1)..];
        }

        return others;
    }
}
