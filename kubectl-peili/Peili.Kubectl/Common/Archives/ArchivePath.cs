using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Paths within an archive.</summary>
internal static class ArchivePath
{
    private static readonly string[] s_archiveEndings =
        [".tar", ".tar.gz", ".tgz", ".tar.zst", ".tar.zstd", ".tzst", ".tar.xz", ".txz", ".tar.bz2", ".tbz", ".tar.lz4"];

    /// <summary>Documents, packages and disk images. Any other ending may be a part of an image's name, as in app.amd64.xz.</summary>
    private static readonly string[] s_otherEndings =
    [
        ".json", ".yaml", ".yml", ".xml", ".spdx", ".csv", ".txt", ".md", ".html", ".pdf", ".log", ".sql",
        ".deb", ".rpm", ".ko", ".iso", ".raw", ".qcow2", ".vmdk", ".vhd",
    ];

    /// <summary>Returns true if a name promises an archive, so that other content is a fault.</summary>
    public static bool HasArchiveEnding(string path) =>
        s_archiveEndings.Any(ending => path.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns true if the name of a compressed file shows that it has no image, as sbom.json.xz does.</summary>
    public static bool NamesOtherContent(string path) =>
        s_otherEndings.Contains(Path.GetExtension(Path.GetFileNameWithoutExtension(path)), StringComparer.OrdinalIgnoreCase);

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
