using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Reports new nodes that lack the startup taint, and nodes that keep it because no operator leads.</summary>
internal static class StartupTaintProblems
{
    private const string Flag = "--startup-taint";

    /// <summary>For more nodes the command has <c>--all</c>, which works too, but complains of each node without the taint.</summary>
    private const int MaxNamedNodes = 20;

    public static IEnumerable<Problem> NoteUntaintedNodes(IEnumerable<RegistryMirror> mirrors) =>
        from mirror in mirrors
        let node = mirror.Status?.NodeWithoutStartupTaint
        where node is { Length: > 0 }
        select new Problem(
            false,
            $"The newest node, {node}, registered without the startup taint. "
            + "On such a node, pods that start before the agent pull from the registry.",
            $"Register new nodes with a startup taint, such as {Node.StartupTaint}:NoSchedule. "
            + $"First read the warning about network plugins in {Advice.AutoscaledClusters}");

    /// <summary>Lists the Nodes of a cluster without a leader, and returns the commands that free them.</summary>
    public static async Task<IEnumerable<Problem>> ReadHeldNodesAsync(
        Installation installation, Deployment? deployment, ICollection<string> unread, CancellationToken cancellationToken)
    {
        var listing = installation.Client.ListAsync(CoreKinds.Node, new ListOptions(), cancellationToken);
        var nodes = await Allowed.OrNullAsync(listing, "the Nodes", unread);
        return FindHeldNodes(nodes?.Items, deployment);
    }

    /// <summary>Returns one problem for each key of a startup taint. The nodes are null if the user may not list them.</summary>
    public static IEnumerable<Problem> FindHeldNodes(IReadOnlyList<Node>? nodes, Deployment? deployment)
    {
        var additionalKey = FindAdditionalKey(deployment);
        if (nodes is null)
        {
            var command = $"kubectl taint nodes --all {additionalKey ?? Node.StartupTaint}-";
            return [new Problem(false, "If nodes have the startup taint, they keep it while the operator has no leader.", command)];
        }

        return
            from node in nodes
            from key in node.Taints.Where(taint => Node.IsStartupTaint(taint, additionalKey)).Select(taint => taint.Key).Distinct()
            group node.Name by key into held
            select Describe(held.Key, [.. held]);
    }

    private static Problem Describe(string key, string[] nodes)
    {
        var selection = nodes.Length > MaxNamedNodes ? "--all" : string.Join(' ', nodes);
        return new Problem(
            true,
            $"The startup taint keeps pods off {NameList.Join(nodes)}, and the operator has no leader to remove it. "
            + "If it holds the network plugin's controller, the operator cannot start either.",
            $"kubectl taint nodes {selection} {key}-");
    }

    private static string? FindAdditionalKey(Deployment? deployment)
    {
        var containers = (deployment?.Spec?.Template ?? default).Field("spec").Items("containers").ToList();
        var words = containers.SelectMany(container => container.Texts("args")).SelectMany(argument => argument.Split('=', 2));
        var variables = containers.SelectMany(container => container.Items("env"));
        return words.SkipWhile(word => word != Flag).ElementAtOrDefault(1)
            ?? variables.FirstOrDefault(variable => variable.Text("name") == "PEILI_STARTUP_TAINT").Text("value");
    }
}
