using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Nodes;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Nodes that have just joined a working installation. They are no problem while their agents start.</summary>
internal static class JoiningNodes
{
    public static bool Contains(NodeMirrorStatus node, IReadOnlyList<RegistryMirror> mirrors, DateTimeOffset now)
    {
        var isStarting = NodeRow.ReadyOf(node)?.Reason is "NotAsked" or "NotStarted" or "AgentNotReady" or "NotChecked" or "HostsPending";
        var mirror = mirrors.FirstOrDefault(mirror => mirror.Key.Name == node.Status?.Mirror);
        return isStarting && now - node.Metadata.CreationTimestamp < Node.StartupGrace
            && mirror?.Status?.Conditions.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;
    }

    public static IEnumerable<Problem> Note(IEnumerable<NodeMirrorStatus> joining) =>
        NameList.Note("These nodes have just joined, and their agents are starting", joining.Select(node => node.Key.Name))
            .Select(note => Problem.Waiting(false, note));
}
