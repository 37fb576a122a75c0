using System.Buffers;

namespace Peili.Oci;

/// <summary>The characters that each part of an image's name may have (OCI distribution specification 1.1, "Pulling manifests").</summary>
public static class NameGrammar
{
    /// <summary>The length of the longest repository, without its registry.</summary>
    public const int MaxRepositoryLength = 255;

    private const int MaxTagLength = 128;
    private const string LowerCaseAndDigits = "abcdefghijklmnopqrstuvwxyz0123456789";
    private const string LettersAndDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZ" + LowerCaseAndDigits;

    private static readonly SearchValues<char> s_repositoryCharacters = SearchValues.Create(LowerCaseAndDigits);
    private static readonly SearchValues<char> s_tagCharacters = SearchValues.Create(LettersAndDigits + "_.-");
    private static readonly SearchValues<char> s_labelCharacters = SearchValues.Create(LettersAndDigits + "-");
    private static readonly SearchValues<char> s_ipv6Characters = SearchValues.Create("0123456789abcdefABCDEF:");

    /// <summary>Letters and digits, and between them one slash or separator at a time: a point, one or two underscores, or dashes.</summary>
    public static bool IsRepository(ReadOnlySpan<char> name)
    {
        if (name.Length > MaxRepositoryLength)
        {
            return false;
        }

        while (name.IndexOfAnyExcept(s_repositoryCharacters) is > 0 and var end)
        {
            name = name[end..];
            var separatorLength = name switch
            {
                ['/' or '.', ..] => 1,
                ['_', '_', ..] => 2,
                ['_', ..] => 1,
                _ => name.IndexOfAnyExcept('-'),
            };
            if (separatorLength <= 0)
            {
                return false;
            }

            name = name[separatorLength..];
        }

        return name.Length > 0 && !name.ContainsAnyExcept(s_repositoryCharacters);
    }

    /// <summary>Up to 128 letters, digits, underscores, points and dashes. The first is no point or dash.</summary>
    public static bool IsTag(ReadOnlySpan<char> text) =>
        text.Length is > 0 and <= MaxTagLength && text[0] is not ('.' or '-') && !text.ContainsAnyExcept(s_tagCharacters);

    /// <summary>A host with an optional port, as a pod may write it.</summary>
    internal static bool IsRegistry(string registry)
    {
        // The grammar reads a host with an underscore as a part of the repository, so it can have no port.
        if (IsRepository(registry))
        {
            return true;
        }

        var host = RegistryName.SplitPort(registry, out var port);
        if (port is not null && (port.Length == 0 || port.AsSpan().ContainsAnyExceptInRange('0', '9')))
        {
            return false;
        }

        if (host is ['[', _, .., ']'])
        {
            return !host.AsSpan()[1..^1].ContainsAnyExcept(s_ipv6Characters);
        }

        return Array.TrueForAll(host.Split('.'), IsDnsLabel);
    }

    private static bool IsDnsLabel(string label) =>
        label.Length > 0 && label[0] != '-' && label[^1] != '-' && !label.AsSpan().ContainsAnyExcept(s_labelCharacters);
}
