using Peili.Crds;
using Peili.Flavors;
using FindingSeverity = Peili.Crds.FindingSeverity;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>The command that has the operator repair a node.</summary>
internal static class RemediationOffer
{
    public const string Explanation =
        "The operator can edit containerd's configuration and restart containerd, one node at a time and control planes last. "
        + "Some containerd releases lose running containers in a restart; the operator then stops and names them. "
        + "On the only control plane it leaves the restart to you.";

    private static readonly Lazy<FlavorCatalog> s_flavors = new(FlavorCatalog.Load);

    /// <summary>Returns the command; null if remediation cannot repair the node, or its RegistryMirror has it on already.</summary>
    public static string? For(NodeMirrorStatus node, IEnumerable<RegistryMirror> mirrors)
    {
        var mirror = mirrors.FirstOrDefault(one => one.Key.Name == node.Status?.Mirror);
        if (mirror is null or { Spec: { Containerd.Remediation: RemediationMode.Restart, Mode: MirrorMode.Mirror } })
        {
            return null;
        }

        if (node.Status is not { Verdict: Verdict.NeedsConfiguration } status || !CanRepair(status.Flavor, status.Findings))
        {
            return null;
        }

        // Nothing is remediated in the mode Inspect.
        var mode = mirror.Spec.Mode == MirrorMode.Inspect ? "\"mode\":\"Mirror\"," : "";
        var patch = "{\"spec\":{" + mode + "\"containerd\":{\"remediation\":\"Restart\"}}}";
        return $"kubectl patch registrymirror {mirror.Key.Name} --type=merge -p '{patch}'";
    }

    /// <summary>Returns true if remediation can repair one of the findings on a node of this flavor.</summary>
    public static bool CanRepair(string flavor, IEnumerable<NodeFinding> findings)
    {
        var problems = findings.Where(finding => finding.Severity != FindingSeverity.Information)
            .Select(finding => Enum.TryParse<Finding>(finding.Reason, out var known) ? known : (Finding?)null).OfType<Finding>().ToList();
        return s_flavors.Value.Flavors.Any(one => one.Name == flavor && one.Remediation.Edits != RemediationKind.None)
            && problems.Exists(FindingRemedies.IsRemediable) && !problems.Exists(FindingRemedies.PreventsRemediation);
    }
}
