using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Finds out, without writing, that a read-only mount prevents edits. Files that are already right may be on one.</summary>
internal static class ReadOnlyHosts
{
    /// <summary>Returns null if no file that is to be written is read-only.</summary>
    public static NodeFinding? Find(string directory, HostsEdits edits)
    {
        if (edits.Files.FirstOrDefault(edit => WriteAccess.IsReadOnly(edit.Path)) is not { } first)
        {
            return null;
        }

        var path = new[] { directory, Path.GetDirectoryName(first.Path)! }.FirstOrDefault(WriteAccess.IsReadOnly, first.Path);
        return new NodeFinding(
            Finding.HostsDirectoryReadOnly,
            FindingSeverity.Error,
            $"{path} is on a read-only file system, so the agent cannot write its hosts files",
            path,
            $"Make {path} writable, then restart the agent. "
            + "In kind, remove readOnly from extraMounts, and give each node its own hostPath.");
    }

    /// <summary>Returns true if an attempt to write is useless.</summary>
    public static bool PreventsAll(HostsEdits edits) => edits.Files.All(edit => WriteAccess.IsReadOnly(edit.Path));
}
