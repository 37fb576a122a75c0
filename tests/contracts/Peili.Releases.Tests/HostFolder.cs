namespace Peili.Releases.Tests;

/// <summary>A host's files for --host-root, in a folder that goes with the test.</summary>
internal sealed class HostFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-release-");

    /// <param name="source">What is copied there; null for an empty one.</param>
    public HostFolder(string? source = null)
    {
        foreach (var file in source is null ? [] : Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var target = PathOf(System.IO.Path.GetRelativePath(source!, file));
            Directory.CreateDirectory(System.IO.Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    public string Path => _folder.FullName;

    public string PathOf(string file) => System.IO.Path.Combine(Path, file);

    /// <summary>Every file below a folder with its bytes, as text where nothing is lost by that.</summary>
    public static IReadOnlyDictionary<string, string> Read(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(file => System.IO.Path.GetRelativePath(folder, file), file => System.Text.Encoding.Latin1.GetString(File.ReadAllBytes(file)), StringComparer.Ordinal);

    public void Dispose() => _folder.Delete(recursive: true);
}
