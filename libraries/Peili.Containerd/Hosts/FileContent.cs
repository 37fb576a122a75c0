using Peili.Containerd.Toml;

namespace Peili.Containerd.Hosts;

/// <summary>What a file holds.</summary>
/// <param name="Bytes">All of it.</param>
/// <param name="Mode">Its permissions.</param>
internal sealed record FileContent(byte[] Bytes, UnixFileMode Mode)
{
    /// <summary>The largest file that is edited, in bytes: containerd reads them at every pull.</summary>
    private const int MaxLength = 1024 * 1024;

    /// <summary>Reads a file; null when there is none.</summary>
    /// <exception cref="InvalidDataException">It is too large.</exception>
    public static FileContent? Read(string path)
    {
        if (!Exists(path))
        {
            return null;
        }

        return new FileInfo(path).Length <= MaxLength
            ? new FileContent(File.ReadAllBytes(path), File.GetUnixFileMode(path))
            : throw new InvalidDataException($"{path} is larger than {MaxLength} bytes");
    }

    /// <summary>Whether there is a file. A link that leads nowhere is none, unlike for <see cref="File.Exists"/>.</summary>
    public static bool Exists(string path)
    {
        try
        {
            return File.Exists(path) && File.ResolveLinkTarget(path, returnFinalTarget: true) is null or { Exists: true };
        }
        catch (IOException)
        {
            // Links in a circle.
            return false;
        }
    }

    /// <summary>Its text.</summary>
    /// <param name="path">Its name, for messages.</param>
    /// <exception cref="InvalidDataException">It is not UTF-8.</exception>
    public string Text(string path)
    {
        try
        {
            return TomlEncoding.Decode(Bytes);
        }
        catch (TomlException exception)
        {
            throw TomlFault.In(path, exception);
        }
    }
}
