using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// containerd can lose running containers when it restarts. On the only control plane that can take the API server away, and then nobody
/// could report the loss. So remediation only edits the files there, and leaves the restart to the administrator or to the next reboot.
/// </summary>
internal static class DeferredRestart
{
    /// <summary>The option of <c>peili-agent remediate</c>.</summary>
    public const string Option = "--no-restart";

    /// <summary>Marks a remediation's pod that has this option.</summary>
    public const string Annotation = "peili.dev/restart-deferred";

    /// <summary>The first release that keeps containers whose shims respond late (containerd issue 13784).</summary>
    private static readonly Version s_firstSafeRelease = new(2, 3, 4);

    /// <summary>Returns true if the operator must not restart the node's containerd.</summary>
    /// <param name="node">The node.</param>
    /// <param name="flavor">Its flavor. Without units, the platform restarts containerd, and runs the API server outside of it.</param>
    /// <param name="containerdVersion">As containerd reports it, such as v2.1.4 or 1.7.24~ds1.</param>
    /// <param name="cluster">All nodes, also those of other RegistryMirrors.</param>
    public static bool IsNeeded(Node node, Flavor flavor, string containerdVersion, IEnumerable<Node> cluster)
    {
        if (!node.IsControlPlane || flavor.Remediation.Units.Count == 0 || KeepsContainers(containerdVersion))
        {
            return false;
        }

        return !cluster.Any(other => other.Name != node.Name && RunsApiServer(other));
    }

    /// <summary>Returns true for the pod of a remediation that has edited the files, and has not restarted containerd.</summary>
    public static bool IsRecordedBy(Pod? pod) =>
        pod?.Status?.Phase == "Succeeded" && pod.Metadata.Annotations?.ContainsKey(Annotation) == true;

    /// <summary>Returns true if a node only waits for that restart.</summary>
    public static bool IsPending(NodeMirrorStatusStatus? status) =>
        status?.Conditions.Any(condition => condition is { Type: NodeConditions.Ready, Reason: NodeReasons.RestartPending }) == true;

    private static bool RunsApiServer(Node node)
    {
        var isReady = !node.IsUnreachable && !node.Taints.Any(taint => taint.Key == "node.kubernetes.io/not-ready");
        return node.HasApiServerRole && isReady;
    }

    private static bool KeepsContainers(string containerdVersion)
    {
        var number = containerdVersion.TrimStart('v').Split('-', '+', '~')[0];
        return Version.TryParse(number, out var version) && version >= s_firstSafeRelease;
    }
}
