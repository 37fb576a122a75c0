namespace Peili.NodeAgent.Features.Placing;

/// <summary>
/// The file with the list of loaded images. Every release removes the pins that it does not know, but only on a node that has this file.
/// So a node with any pin has the file, and an empty one stands for the empty list.
/// </summary>
internal static class LoadListFile
{
    public const string Name = "loaded-images.pb";

    /// <summary>Creates the empty file, unless there is a list.</summary>
    public static void CreateIfAbsent(string statePath)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        File.Open(Path.Combine(statePath, Name), options).Dispose();
    }

    /// <summary>Deletes the file if it is empty.</summary>
    public static void DeleteIfEmpty(string statePath)
    {
        if (new FileInfo(Path.Combine(statePath, Name)) is { Exists: true, Length: 0 } file)
        {
            file.Delete();
        }
    }
}
