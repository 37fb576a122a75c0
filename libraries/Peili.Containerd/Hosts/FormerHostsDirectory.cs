namespace Peili.Containerd.Hosts;

/// <summary>A certs.d that an agent has left for another. Its pod may no longer mount it, or only for reading.</summary>
/// <param name="Root">The host.</param>
/// <param name="Location">The directory, as the host names it.</param>
/// <param name="StatePath">The state path with its backups, as the host names it.</param>
public sealed record FormerHostsDirectory(HostRoot Root, string Location, string StatePath)
{
    /// <summary>Whether this process sees the directory. Otherwise a cleanup would only forget the backups.</summary>
    public bool IsVisible => Directory.Exists(Root.At(Location));

    /// <summary>False if all that is left there is known to be of <c>configure --no-agent</c>.</summary>
    public bool HasAgentFiles
    {
        get
        {
            var tree = new HostsTree(Root, Location, Root.At(Path.Combine(StatePath, "hosts")), FileOperations.Real);
            return tree.BackedUpFolders().Select(folder => tree.BackupOf(folder).Record)
                .Any(record => record is not { Author: HostsAuthor.Configure, Configured.HasAgent: false });
        }
    }

    /// <summary>The directory with its backups.</summary>
    public HostsDirectory Open() => new(Location, StatePath, Root);
}
