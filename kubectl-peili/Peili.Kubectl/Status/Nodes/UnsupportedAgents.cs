using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>Finds the agents that are too old for this release. No other code compares versions of Peili.</summary>
internal static class UnsupportedAgents
{
    private const int MaxNames = 5;

    private static readonly Version s_oldestSupported = new(0, 9, 0);

    /// <summary>Returns one problem for each RegistryMirror that has such agents.</summary>
    public static IEnumerable<Problem> Find(IReadOnlyList<NodeMirrorStatus> nodes) =>
        from node in nodes
        where node.Status is { Mirror.Length: > 0, Agent: { } agent } && IsTooOld(agent.Version)
        group node.Key.Name by node.Status!.Mirror into mirror
        let names = NameList.Join([.. mirror.Order(StringComparer.Ordinal)], MaxNames)
        select new Problem(
            true,
            $"RegistryMirror {mirror.Key} has agents older than {s_oldestSupported}, which are not supported: {names}.",
            "Finish the rollout. If spec.agent.image is set, clear or update it.")
        {
            Reason = "AgentTooOld",
        };

    private static bool IsTooOld(string version) =>
        Version.TryParse(version.Split('-', '+')[0], out var release) && release < s_oldestSupported;
}
