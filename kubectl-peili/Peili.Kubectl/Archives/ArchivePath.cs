namespace Peili.Kubectl.Archives;

/// <summary>Paths within an archive.</summary>
internal static class ArchivePath
{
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
