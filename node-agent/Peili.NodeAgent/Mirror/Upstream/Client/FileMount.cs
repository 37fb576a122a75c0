using Peili.Containerd.Files;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Finds the <see cref="MountState"/> of a node's file in the kernel's mount tables. Not thread-safe.</summary>
/// <param name="nodePath">The path on the node.</param>
/// <param name="podPath">The path of its mount.</param>
/// <param name="readOwn">Reads this process' table.</param>
/// <param name="readNodes">Reads the node's table, which can be long.</param>
internal sealed class FileMount(string nodePath, string podPath, Func<MountTable> readOwn, Func<MountTable> readNodes)
{
    private string? _firstSource;
    private bool _isLink;

    public MountState ReadState()
    {
        var source = File.Exists(podPath) ? readOwn().Locate(podPath) : null;
        if (source is null || source.EndsWith("//deleted", StringComparison.Ordinal))
        {
            return MountState.Detached;
        }

        if (_firstSource is null)
        {
            _isLink = source != TryLocateOnNode();
            _firstSource = source;
        }

        // An editor may keep the former file under another name.
        if (source != _firstSource)
        {
            return MountState.Detached;
        }

        return _isLink ? MountState.Linked : MountState.Live;
    }

    private string? TryLocateOnNode()
    {
        try
        {
            return readNodes().Locate(nodePath);
        }
        catch (Exception exception) when (exception is UnauthorizedAccessException or FileNotFoundException or DirectoryNotFoundException)
        {
            // A policy hides the node's processes. Taking the file for a link is safe.
            return null;
        }
    }
}
