namespace Peili.Docs.Tests.Reference;

/// <summary>Makes docs/reference/reasons.md from the comments of the constants and enums that declare the reasons.</summary>
internal static class ReasonsPage
{
    /// <exception cref="InvalidOperationException">A reason has no summary.</exception>
    public static string Write()
    {
        var agent = BuiltAssembly.Of("Peili.NodeAgent", "peili-agent");
        var controller = BuiltAssembly.Of("Peili.Operator", "peili-operator");
        var reports = BuiltAssembly.Of("Peili.AgentApi", "Peili.AgentApi");
        var flavors = BuiltAssembly.Of("Peili.Flavors", "Peili.Flavors");
        var hostsStates = agent.ReadNames("Peili.NodeAgent.Mirror.Node.Hosts.HostsStep").Where(step => step.Name != "Mirrored")
            .Select(step => step with { Name = $"Hosts{step.Name}", Meaning = $"`Ready` is false. {step.Meaning}" });
        var outages = agent.ReadNames("Peili.NodeAgent.Mirror.Upstream.HostOutcome")
            .Where(outcome => outcome.Name is not ("Found" or "Refused" or "Missing"));
        var obstacles = reports.ReadNames("Peili.AgentApi.Reports.Coverage.PullObstacle").Where(obstacle => obstacle.Name != "None");

        return $"""
            <!-- Generated from comments in the code by `make docs`; do not edit. -->
            # Reasons

            The reasons that Peili reports, each with its meaning and remedy. To start from a symptom instead, see
            [troubleshooting](../troubleshooting.md).

            | reported by | section |
            |---|---|
            | `kubectl peili pulls` | [pulls](#pulls) |
            | `kubectl describe` | [RegistryMirror](#registrymirror), [NodeMirrorStatus](#nodemirrorstatus), [ImageSet](#imageset) |
            | `kubectl describe loadedimage` | [LoadedImage](#loadedimage) |
            | `kubectl get events` | [events](#events) |
            | `kubectl peili check`, `peili-agent check` | [findings](#findings) |
            | `kubectl peili status` | [outages](#outages), and the reasons of conditions |
            | `kubectl peili coverage` | [coverage](#coverage) |

            ## Pulls

            The column `WHY UPSTREAM` counts the blobs that containerd downloaded from the registry, by reason.
            A pull that is not listed at all [downloaded nothing, or did not use the agent](../troubleshooting.md#pulls-go-upstream).

            {Table(agent.ReadNames("Peili.NodeAgent.Mirror.Blobs.Pulls.UpstreamReason"))}

            ## RegistryMirror

            If `Ready` is false because of a problem, it repeats the reason of `Degraded`.

            {Table(controller.ReadNames("Peili.Operator.Common.MirrorReasons"))}

            ## NodeMirrorStatus

            If `Ready` is not true, it usually repeats the reason of another condition. If `ContainerdCompatible` is false, its reason is
            the node's first [finding](#findings).

            {Table(controller.ReadNames("Peili.Operator.Common.NodeReasons").Concat(hostsStates))}

            ## ImageSet

            The reason of a failure appears in `status.images`, in `Degraded`, in an event, and in `Ready` while that is false.
            Other reasons, such as `Evicted`, come from kubelet and describe the pod that pulls.

            {Table(controller.ReadNames("Peili.Operator.Features.ImageSets.ImageSetReasons"))}

            ## LoadedImage

            {Table(controller.ReadNames("Peili.Operator.Features.LoadedImages.LoadedImageReasons"))}

            ## Events

            Events also repeat the reasons of the conditions above.

            {Table(controller.ReadNames("Peili.Operator.Common.EventReasons"))}

            ## Findings

            A finding is a problem in a node's configuration. Its remedy depends on the flavor: `kubectl peili check NODE` prints it with
            file and line, and [compatibility.md](compatibility.md) lists all.

            {Table(flavors.ReadNames("Peili.Flavors.Finding"))}

            ## Outages

            The causes in `status.outages` of a RegistryMirror. The alert [PeiliUpstreamDown](alerts.md#peiliupstreamdown) has the remedies.

            {Table(outages)}

            ## Coverage

            The obstacles behind a [verdict](../outages.md#check-your-coverage), as the agent's `/copies` names them.
            The plugin prints a remedy for each.

            {Table(obstacles)}

            """;
    }

    private static string Table(IEnumerable<DeclaredName> names)
    {
        var rows = names.OrderBy(name => name.Name, StringComparer.Ordinal).ToArray();
        return rows.Any(row => row.Remedy.Length > 0)
            ? Markdown.Table(["reason", "meaning", "remedy"], rows.Select(row => new[] { $"`{row.Name}`", row.Meaning, row.Remedy }))
            : Markdown.Table(["reason", "meaning"], rows.Select(row => new[] { $"`{row.Name}`", row.Meaning }));
    }
}
