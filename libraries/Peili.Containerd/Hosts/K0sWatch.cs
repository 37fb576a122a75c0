namespace Peili.Containerd.Hosts;

/// <summary>
/// k0s restarts containerd when an entry of <see cref="K0sDropIn.Folder"/> comes or goes, even a folder. It does not see what happens
/// inside such a folder.
/// </summary>
public static class K0sWatch
{
    /// <summary>Returns true if k0s reacts when this path of the host is created or deleted.</summary>
    public static bool Sees(string path) => Path.GetDirectoryName(HostsTree.Normal(path)) == K0sDropIn.Folder;

    /// <summary>Returns true if a folder is missing, and k0s would react to its creation.</summary>
    public static bool SeesCreationOf(HostRoot root, string folder)
    {
        for (var path = HostsTree.Normal(folder); path is not null; path = Path.GetDirectoryName(path))
        {
            if (Sees(path))
            {
                return !Directory.Exists(root.At(path));
            }
        }

        return false;
    }
}
