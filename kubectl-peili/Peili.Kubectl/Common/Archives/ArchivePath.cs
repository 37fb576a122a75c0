using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Paths within an archive.</summary>
internal static class ArchivePath
{
    private static readonly string[] s_archiveEndings =
        [".tar", ".tar.gz", ".tgz", ".tar.zst", ".tar.zstd", ".tzst", ".tar.xz", ".txz", ".tar.bz2", ".tbz", ".tar.lz4"];

    /// <summary>Returns true if a name promises an archive, so that other content is a fault.</summary>
    public static bool HasArchiveEnding(string path) =>
        s_archiveEndings.Any(ending => path.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns true if the name of a compressed file shows the type of its content, as sbom.json.xz does.</summary>
    public static bool HasInnerEnding(string path)
    {
        var ending = Path.GetExtension(Path.GetFileNameWithoutExtension(path)).TrimStart('.');
        return ending.Length > 0 && char.IsAsciiLetter(ending[0]) && ending.All(char.IsAsciiLetterOrDigit);
    }

    /// <summary>Returns true for one part of a path that is named after a digest, with any prefix and ending.</summary>
    public static bool IsDigestName(string part) => Digest.TryParseHex(part.Split(':')[^1].Split('.')[0], out _);

    /// <summary>Resolves a path against a folder, which is empty or ends with a slash.</summary>
    /// <exception cref="InvalidDataException">The path leaves the archive.</exception>
    public static string Resolve(string folder, string path)
    {
        var parts = new List<string>();
        foreach (var part in (folder + path).Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries).Where(part => part != "."))
        {
            if (path.StartsWith('/') || (part == ".." && parts.Count == 0))
            {
                throw new InvalidDataException($"the path {Printable(path)} leads outside the archive");
            }

            if (part == "..")
            {
                parts.RemoveAt(parts.Count - 1);
            }
            else
            {
                parts.Add(part);
            }
        }

        return string.Join('/', parts);
    }

    public static string FolderOf(string path) => path[..(path.LastIndexOf('/') + 1)];

    /// <summary>Shortens text from an archive, and removes what could control a terminal.</summary>
    public static string Printable(string text) => string.Concat(text.Take(300).Select(letter => char.IsControl(letter) ? '?' : letter));
}
