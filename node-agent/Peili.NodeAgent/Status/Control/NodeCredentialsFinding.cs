using Peili.AgentApi;
using Peili.AgentApi.Reports.Checks;
using Peili.Flavors;

namespace Peili.NodeAgent.Status.Control;

/// <summary>Suggests registries for <c>spec.upstream.nodeCredentials</c>.</summary>
internal static class NodeCredentialsFinding
{
    /// <summary>Returns the finding for <see cref="GrantCounts.NodeCredentials"/>.</summary>
    public static CheckFinding Of(IEnumerable<string> registries) => new()
    {
        Reason = nameof(Finding.NodeCredentials),
        Severity = nameof(FindingSeverity.Information),
        Message = $"The credentials for {string.Join(", ", registries)} seem to belong to the node. They change, or containerd keeps them "
            + "from the agent, so privateImages: Verified would refuse such pulls in an outage",
        Remedy = "If every pod on the node may pull from there, add the registry to spec.upstream.nodeCredentials",
    };
}
