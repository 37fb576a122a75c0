using Peili.Containerd.Files;

namespace Peili.Containerd;

/// <summary>
/// A host's file system: this process' own, or another's that is mounted in a folder. Paths are the host's; symbolic links are followed as the
/// host would, so that none leads out of the folder.
/// </summary>
public class HostRoot
{
    private const int MaxLinks = 40;

    /// <summary>An agent's pod has parts of the node's <c>/etc</c> below this folder.</summary>
    private const string NodeRoot = "/host";

    private readonly string _folder;
    private readonly HostRoot? _node;
    private readonly string[] _nodeFolders = [];

    /// <summary>Makes one.</summary>
    /// <param name="folder">Where the host's <c>/</c> is, such as <c>/</c> or <c>/host</c>.</param>
    /// <exception cref="DirectoryNotFoundException">There is no such folder.</exception>
    public HostRoot(string folder)
        : this(folder, folder == "/" ? NodeRoot : null)
    {
    }

    internal HostRoot(string folder, string? nodeRoot)
    {
        _folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (!Directory.Exists(folder))
        {
            throw new DirectoryNotFoundException($"{folder} is no folder");
        }

        if (nodeRoot is not null && Directory.Exists($"{nodeRoot}/etc"))
        {
            // /etc/docker is mounted in its own place if hosts files go there.
            _node = new HostRoot(nodeRoot, null);
            _nodeFolders = Directory.Exists(Path.Join(_folder, "/etc/docker")) ? ["/etc/systemd"] : ["/etc/systemd", "/etc/docker"];
        }
    }

    /// <summary>The root of this process itself.</summary>
    public static HostRoot Own { get; } = new("/");

    /// <summary>Whether this is another root than the process' own.</summary>
    public bool IsMounted => _folder.Length > 1;

    /// <summary>Where this process finds a path of the host. Nothing has to be there.</summary>
    /// <param name="path">An absolute path of the host.</param>
    /// <exception cref="IOException">Symbolic links go round in circles.</exception>
    public virtual string At(string path)
    {
        if (NodeOf(path) is { } node)
        {
            return node.At(path);
        }

        return !IsMounted ? Path.GetFullPath(path) : Resolve(path) ?? throw new IOException($"{path}: too many symbolic links");
    }

    /// <summary>Whether two paths of the host lead to the same place, however they are spelled. Nothing has to be there.</summary>
    public bool IsSame(string one, string other) =>
        Resolve(one) is { } place && (place == Resolve(other) || IsMountedFrom(one, other) || IsMountedFrom(other, one));

    /// <summary>The names of the folders in a folder of the host, links to folders among them; none if it does not exist.</summary>
    public IReadOnlyList<string> FoldersIn(string path) => At(path) is var folder && !Directory.Exists(folder) ? []
        : [.. new DirectoryInfo(folder).EnumerateFileSystemInfos()
            .Where(entry => (NodeOf(path) ?? this) is { IsMounted: true } root && entry.LinkTarget is not null
                ? root.IsFolder($"{path}/{entry.Name}")
                : entry is DirectoryInfo)
            .Select(entry => entry.Name).Where(name => !Hosts.ProbeFolder.IsProbe(name))];

    /// <summary>The host's name of a file that <see cref="At"/> or a listing of what it found gave.</summary>
    public string HostPath(string path)
    {
        if (IsMounted && path.StartsWith($"{_folder}/", StringComparison.Ordinal))
        {
            return path[_folder.Length..];
        }

        return _node?.HostPath(path) is { } named && NodeOf(named) is not null ? named : path;
    }

    /// <summary>The node's root if the path is read there; otherwise null.</summary>
    private HostRoot? NodeOf(string path) =>
        _nodeFolders.Any(folder => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal)) ? _node : null;

    private bool IsFolder(string path)
    {
        try
        {
            return Directory.Exists(At(path));
        }
        catch (IOException)
        {
            // Links in a circle.
            return false;
        }
    }

    /// <summary>A container does not see links above what is mounted into it, but the mount table has the host's path.</summary>
    private bool IsMountedFrom(string folder, string named) =>
        !IsMounted && !Path.Exists(named) && Resolve(folder) is { } place && MountTable.Read().IsMountedFrom(place, Path.TrimEndingDirectorySeparator(named));

    /// <summary>Where a path leads; null if its links go round in circles.</summary>
    internal string? Resolve(string path)
    {
        if (NodeOf(path) is { } node)
        {
            // The node's links may lead to a folder that this process has too.
            if (node.Resolve(path) is not { } onNode)
            {
                return null;
            }

            path = node.HostPath(onNode);
        }

        var links = 0;
        var resolved = new List<string>();
        var left = new Stack<string>(Steps(path));
        while (left.TryPop(out var step))
        {
            if (step == "..")
            {
                resolved.RemoveRange(Math.Max(0, resolved.Count - 1), Math.Min(1, resolved.Count));
                continue;
            }

            resolved.Add(step);
            if (new FileInfo(Join(resolved)).LinkTarget is { } target)
            {
                if (++links > MaxLinks)
                {
                    return null;
                }

                resolved.RemoveRange(target.StartsWith('/') ? 0 : resolved.Count - 1, target.StartsWith('/') ? resolved.Count : 1);
                foreach (var next in Steps(target))
                {
                    left.Push(next);
                }
            }
        }

        return Join(resolved);
    }

    private string Join(List<string> steps) => $"{(IsMounted ? _folder : string.Empty)}/{string.Join('/', steps)}";

    /// <summary>In reverse, as they are pushed.</summary>
    private static IEnumerable<string> Steps(string path) => path.Split('/').Where(step => step.Length > 0 && step != ".").Reverse();
}
