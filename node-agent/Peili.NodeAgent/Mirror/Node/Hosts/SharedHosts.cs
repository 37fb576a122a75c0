using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>
/// Notices that another agent writes to the same certs.d. A foreign secret can also come from a cloned disk or a copied file, so it
/// counts only if it keeps returning. Not thread-safe.
/// </summary>
internal sealed class SharedHosts(HostsDirectory hosts, string? secret, TimeProvider time)
{
    private const int MaxOverwrites = 3;

    /// <summary>A running agent restores its files within a minute. A secret that takes longer to return starts a new count.</summary>
    private static readonly TimeSpan s_maxPause = TimeSpan.FromMinutes(2);

    private readonly HashSet<string> _contested = new(StringComparer.Ordinal);
    private int _overwrites;
    private long _overwrittenAt;
    private bool _hasYielded;

    public static NodeFinding FindingOf(string directory) => new(
        Finding.HostsDirectoryShared,
        FindingSeverity.Error,
        $"another agent keeps writing its secret to {directory}, so this node cannot pull from its peers",
        directory,
        $"Give each node a directory of its own at {directory}: in kind, a different hostPath in each node's extraMounts. "
        + "If the other agent no longer runs, delete Peili's lines from the hosts files there.");

    /// <summary>Returns the files that this agent leaves to the other one; none if the directory is not shared, or no longer.</summary>
    public IReadOnlyList<string> FindYielded()
    {
        if (!_hasYielded && time.GetElapsedTime(_overwrittenAt) > s_maxPause)
        {
            Reset();
        }

        string[] files = _overwrites < MaxOverwrites ? [] : [.. hosts.FindFilesOfOtherAgents(secret).Where(_contested.Contains)];
        if (_hasYielded && files.Length == 0)
        {
            Reset();
        }

        _hasYielded = files.Length > 0;
        return files;
    }

    /// <summary>Writes the edits, and counts it if they replace another agent's secret.</summary>
    public IReadOnlyList<HostsChange> Apply(HostsEdits edits)
    {
        var foreign = edits.IsEmpty ? [] : hosts.FindFilesOfOtherAgents(secret);
        var changes = hosts.Apply(edits);
        var replaced = changes.Where(change => change.Action != HostsAction.Left).Select(change => change.Path).Intersect(foreign).ToList();
        if (replaced.Count > 0)
        {
            _contested.UnionWith(replaced);
            _overwrites++;
            _overwrittenAt = time.GetTimestamp();
        }

        return changes;
    }

    private void Reset()
    {
        _overwrites = 0;
        _contested.Clear();
    }
}
