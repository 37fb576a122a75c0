using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>Hosts files from the node's past that only a person can remove. The node mirrors, so its verdict stays.</summary>
internal static class LeftoverChecks
{
    /// <summary>A status has room for a few findings. The next ones appear when these are gone.</summary>
    private const int MaxFiles = 5;

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node)
    {
        var backup = $"{node.HostsDirectory}/{HostsDirectory.SpegelBackup}";
        if (Directory.Exists(node.Host.At(backup)))
        {
            yield return new NodeFinding(
                Finding.HostsDirectoryUnused,
                FindingSeverity.Information,
                $"Spegel has moved the node's hosts files to {backup}, where containerd does not read them",
                backup,
                "Uninstall Spegel. If the directory stays, install and uninstall Spegel again, so that its hook restores the files.");
        }

        if (node.StatePath is not { } statePath)
        {
            yield break;
        }

        foreach (var leftover in new HostsDirectory(node.HostsDirectory, statePath, node.Host).FindLeftovers().Take(MaxFiles))
        {
            yield return new NodeFinding(
                Finding.HostsLeftOver, FindingSeverity.Information, leftover.Message, leftover.File, leftover.Remedy);
        }

        foreach (var former in new FormerDirectories(node.Host, node.HostsDirectory, statePath).FindUnrestored().Take(MaxFiles))
        {
            yield return new NodeFinding(
                Finding.HostsDirectoryUnused,
                FindingSeverity.Information,
                $"the former hosts directory {former.Location} still has Peili's files",
                former.Location,
                FormerDirectories.RemedyOf(former));
        }
    }
}
