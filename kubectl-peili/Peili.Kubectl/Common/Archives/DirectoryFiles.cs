namespace Peili.Kubectl.Common.Archives;

/// <summary>A folder on disk. Links are followed, because build tools such as Bazel make layouts of links.</summary>
internal sealed class DirectoryFiles(string root) : IArchiveFiles
{
    private const int MaxDepth = 32;

    /// <summary>A hidden folder, such as .git, is listed as if it were a file.</summary>
    public IEnumerable<string> Paths => List(new DirectoryInfo(root), prefix: "", ancestors: []);

    public Stream? TryOpen(string path)
    {
        var file = new FileInfo(Path.Combine(root, path));
        var target = file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo;

        // Pipes and devices have no length, and opening them can block.
        if (target is { Exists: true, Length: 0 })
        {
            return new MemoryStream([], writable: false);
        }

        try
        {
            return file.Exists ? file.OpenRead() : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public void Dispose()
    {
    }

    private static IEnumerable<string> List(DirectoryInfo folder, string prefix, string[] ancestors)
    {
        var location = Path.TrimEndingDirectorySeparator((folder.ResolveLinkTarget(returnFinalTarget: true) ?? folder).FullName);
        if (ancestors.Contains(location, StringComparer.Ordinal))
        {
            return [];
        }

        if (ancestors.Length == MaxDepth)
        {
            throw new InvalidDataException($"its folders are nested over {MaxDepth} deep. Name those with the images");
        }

        var entries = folder.EnumerateFileSystemInfos().Where(entry => entry.Name != "lost+found");
        return entries.SelectMany(entry => entry is DirectoryInfo child && !child.Name.StartsWith('.')
            ? List(child, $"{prefix}{child.Name}/", [.. ancestors, location])
            : [prefix + entry.Name]);
    }
}
