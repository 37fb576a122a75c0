using Peili.Containerd;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Restores the hosts directories of earlier agents of this node, and names those that are out of reach.</summary>
/// <param name="host">The host.</param>
/// <param name="current">Today's directory. A former name of it, through a link, counts as no other directory.</param>
/// <param name="statePath">The state path, as the host names it.</param>
internal sealed class FormerDirectories(HostRoot host, string current, string statePath)
{
    public static string RemedyOf(FormerHostsDirectory former) =>
        $"Run on the node: peili-agent cleanup --keep-configured --hosts-dir {former.Location} --state-path {former.StatePath}";

    public IEnumerable<FormerHostsDirectory> FindUnrestored() => FindAll().Where(former => former.HasAgentFiles);

    /// <summary>Undoes what agents wrote there.</summary>
    /// <param name="read">The directories that containerd reads.</param>
    public IReadOnlyList<HostsChange> Release(IReadOnlyList<string> read) =>
        Restore(hosts => hosts.Release(new HostsSettings { Registries = [], Hosts = [], ReadFolders = read }));

    /// <summary>Also undoes what <c>configure</c> wrote there.</summary>
    public IReadOnlyList<HostsChange> Cleanup(IReadOnlyList<string> read, bool avoidsRestart) =>
        Restore(hosts => hosts.Cleanup(read, avoidsRestart: avoidsRestart));

    private IEnumerable<FormerHostsDirectory> FindAll() =>
        HostsBackups.FindFormer(statePath, host).Where(former => !host.IsSame(former.Location, current));

    private List<HostsChange> Restore(Func<HostsDirectory, IReadOnlyList<HostsChange>> restore)
    {
        var changes = new List<HostsChange>();
        foreach (var former in FindAll().Where(former => former.IsVisible))
        {
            try
            {
                changes.AddRange(restore(former.Open()));
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
            {
                changes.Add(new HostsChange(host.At(former.Location), HostsAction.Left, exception.Message));
            }
        }

        return changes;
    }
}
