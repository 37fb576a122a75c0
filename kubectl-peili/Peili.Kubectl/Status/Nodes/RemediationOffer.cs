using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>The command or the Helm values that have the operator repair a node.</summary>
internal static class RemediationOffer
{
    public const string Explanation =
        "The operator can edit containerd's configuration and restart containerd, one node at a time and control planes last. "
        + "Some containerd releases lose running containers in a restart; the operator then stops and names them. "
        + "On the only control plane it leaves the restart to you.";

    /// <summary>Returns the advice; null if remediation cannot repair the node, or its RegistryMirror has it on already.</summary>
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
        var spec = new JsonObject();
        if (mirror.Spec.Mode == MirrorMode.Inspect)
        {
            spec["mode"] = nameof(MirrorMode.Mirror);
        }

        spec["containerd"] = new JsonObject { ["remediation"] = nameof(RemediationMode.Restart) };
        return MirrorAdvice.Change(mirror, spec);
    }

    /// <summary>Returns true if remediation can repair one of the findings on a node of this flavor.</summary>
    public static bool CanRepair(string flavor, IEnumerable<NodeFinding> findings) =>
        FlavorCatalog.BuiltIn.Flavors.FirstOrDefault(one => one.Name == flavor) is { } known && findings.ToPlan().CanRemediate(known);
}
