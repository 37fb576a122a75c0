namespace Peili.Kubectl.Common.Archives;

/// <summary>The files of a tar archive or a directory, by their relative paths.</summary>
internal interface IArchiveFiles : IDisposable
{
    IEnumerable<string> Paths { get; }

    /// <summary>Opens a file as a seekable stream; null if there is none. Several may be read at once.</summary>
    Stream? TryOpen(string path);

    /// <summary>Returns true for a link that <see cref="TryOpen"/> refuses to follow.</summary>
    bool IsExternalLink(string path) => false;
}
