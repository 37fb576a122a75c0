namespace Peili.Kubectl.Archives;

/// <summary>An unpacked archive. Links are followed, because build tools such as Bazel make layouts of links.</summary>
internal sealed class DirectoryFiles(string root) : IArchiveFiles
{
    public IEnumerable<string> Paths => Directory
        .EnumerateFiles(root, "*", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 })
        .Select(path => Path.GetRelativePath(root, path).Replace('\\', '/'));

    public Stream? TryOpen(string path) => File.Exists(Path.Combine(root, path)) ? File.OpenRead(Path.Combine(root, path)) : null;

    public void Dispose()
    {
    }
}
