namespace Peili.Kubectl.Archives;

/// <summary>The files of a tar archive or a directory, by their relative paths.</summary>
internal interface IArchiveFiles : IDisposable
{
    IEnumerable<string> Paths { get; }

    /// <summary>Opens a file as a seekable stream; null if there is none. Several may be read at once.</summary>
    Stream? TryOpen(string path);
}
