using Peili.Kubectl.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Loading;

/// <summary>Finds the archives and layouts in a folder. Other files, such as lists and checksums, are ignored.</summary>
internal static class SourceFolder
{
    private const int MaxDepth = 8;

    /// <summary>Those that cannot be read are among them, so that the user learns why.</summary>
    private static readonly string[] s_archiveEndings =
        [".tar", ".tar.gz", ".tgz", ".tar.zst", ".tar.zstd", ".tzst", ".tar.xz", ".txz", ".tar.bz2", ".tbz", ".tar.lz4"];

    public static bool HasArchiveEnding(string path) => s_archiveEndings.Any(ending => path.EndsWith(ending, StringComparison.Ordinal));

    /// <summary>Returns a layout itself, and likewise a folder without any archive.</summary>
    public static IEnumerable<string> Expand(string folder) => Search(folder, MaxDepth).DefaultIfEmpty(folder);

    /// <summary>Returns the name that <c>skopeo sync --scoped</c> has made a path of; null if the path is no whole name.</summary>
    public static ImageReference? NameOf(string folder, string path)
    {
        var name = ImageReference.ParseStored(Path.GetRelativePath(folder, path));
        return name is not null && RegistryName.IsRecognized(name.Registry) && Directory.Exists(path) ? name : null;
    }

    private static IEnumerable<string> Search(string folder, int depth)
    {
        // Hidden files include the ._ companions that macOS adds to an archive.
        var options = new EnumerationOptions { IgnoreInaccessible = false, AttributesToSkip = FileAttributes.Hidden };
        var archives = Directory.EnumerateFiles(folder, "*", options).Where(IsArchive).Order(StringComparer.Ordinal).ToList();
        var isOci = File.Exists(Path.Combine(folder, OciLayout.IndexFile)) && Directory.Exists(Path.Combine(folder, "blobs"));

        // A bundle may describe its archives in a manifest.json of its own.
        if (isOci || (archives.Count == 0 && File.Exists(Path.Combine(folder, DockerLayout.ManifestFile))))
        {
            return [folder];
        }

        var subfolders = Directory.EnumerateDirectories(folder, "*", options)
            .Where(path => depth > 0 && Path.GetFileName(path) != "lost+found").Order(StringComparer.Ordinal);
        return archives.Concat(subfolders.SelectMany(subfolder => Search(subfolder, depth - 1)));
    }

    /// <summary>The layers of an unpacked Docker archive are named after their digests.</summary>
    private static bool IsArchive(string path) =>
        HasArchiveEnding(path) && !Digest.TryParseHex(Path.GetFileName(path).Split('.')[0], out _);
}
