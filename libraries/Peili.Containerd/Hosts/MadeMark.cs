using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Peili.Containerd.Hosts;

/// <summary>A line within our marks that tells of a file that there was not before us, even if the state path is lost. The file goes as long as nobody changed what stands outside the marks.</summary>
/// <param name="Fingerprint">What stood there when we wrote it.</param>
/// <param name="HadFolder">Whether the file's folder was there before us.</param>
internal sealed record MadeMark(string Fingerprint, bool HadFolder)
{
    private const string Prefix = "# peili: new file ";
    private const string OldFolder = " in an old folder";
    private const int Length = 8;
    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789abcdef");

    /// <summary>The line.</summary>
    public string Line => $"{Prefix}{Fingerprint}{(HadFolder ? OldFolder : string.Empty)}.\n";

    /// <summary>The mark of a file.</summary>
    /// <param name="rest">What stands outside our marks.</param>
    /// <param name="hadFolder">Whether its folder was there before us.</param>
    public static MadeMark Of(string rest, bool hadFolder) => new(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Essence(rest))))[..Length], hadFolder);

    /// <summary>The mark in a text; null if there is none.</summary>
    public static MadeMark? Find(string text)
    {
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(Prefix, StringComparison.Ordinal) && line.EndsWith('.') && line.Length > Prefix.Length + Length)
            {
                var fingerprint = line.Slice(Prefix.Length, Length);
                var rest = line[(Prefix.Length + Length)..^1];
                if (!fingerprint.ContainsAnyExcept(s_digits) && (rest.IsEmpty || rest.SequenceEqual(OldFolder)))
                {
                    return new MadeMark(fingerprint.ToString(), !rest.IsEmpty);
                }
            }
        }

        return null;
    }

    /// <summary>A text without comments, empty lines and the kind of line ends, which change nothing for containerd.</summary>
    public static string Essence(string text) => string.Join('\n', text.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0 && line[0] != '#'));
}
