using Peili.AgentApi.Reports.Coverage;
using Peili.Kubectl.Common.Workloads;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Derives the questions to agents from workloads and nodes, and the report from their answers.</summary>
internal sealed class CoveragePlan
{
    /// <summary>The kind under which the report lists the sandbox image.</summary>
    public const string SandboxKind = "Sandbox";

    private readonly List<(Workload Workload, IReadOnlyList<NodeGroup> Groups)> _placed = [];
    private readonly List<Workload> _assumed = [];
    private readonly List<Workload> _skipped = [];
    private readonly IReadOnlyList<NodeGroup> _sandboxGroups;

    /// <param name="workloads">The workloads.</param>
    /// <param name="nodes">The nodes that remain.</param>
    /// <param name="hasSandbox">False if new nodes come with the sandbox image.</param>
    public CoveragePlan(IEnumerable<Workload> workloads, NodeGroups nodes, bool hasSandbox)
    {
        foreach (var workload in workloads.Where(workload => workload.Images.Count > 0))
        {
            // Managed clusters have many DaemonSets for kinds of nodes that they lack.
            var groups = nodes.FindFitting(workload.Kind == "DaemonSet" ? workload.Placement.ForDaemonSet() : workload.Placement);
            if (groups.Count == 0)
            {
                groups = workload.Kind == "DaemonSet" ? [] : nodes.Assume(workload.Placement);
                (groups.Count == 0 ? _skipped : _assumed).Add(workload);
            }

            if (groups.Count > 0)
            {
                _placed.Add((workload, groups));
            }
        }

        _sandboxGroups = !hasSandbox ? [] :
        [
            .. _placed.SelectMany(entry => entry.Groups).Where(group => group.AgentSet is not null)
                .DistinctBy(group => (group.AgentSet, group.Architecture)).Select(group => group with { Health = AgentHealth.Serving }),
        ];
    }

    /// <summary>Returns the pulls that an agent of each DaemonSet is to rehearse.</summary>
    public IEnumerable<(AgentSet AgentSet, ImageQuestion Question)> ListQuestions() =>
        from entry in _placed
        from nodes in entry.Groups
        where nodes.AgentSet is not null
        from use in entry.Workload.Images
        select (nodes.AgentSet!, new ImageQuestion(nodes.Architecture, use.Image, use.IsVolume));

    /// <summary>Returns the report for the answers to <see cref="ListQuestions"/>.</summary>
    public CoverageReport Evaluate(IReadOnlyDictionary<AgentSet, AgentSetAnswer> answers)
    {
        var sandboxes = _sandboxGroups.ToLookup(group => answers[group.AgentSet!].SandboxImage, StringComparer.Ordinal);
        var sandboxWorkloads =
            from sandbox in sandboxes
            where sandbox.Key is not null
            let agentSets = sandbox.Select(nodes => nodes.AgentSet!).Distinct()
            let name = string.Join('+', agentSets.Select(agentSet => $"{agentSet.Mirror}.{agentSet.Flavor}"))
            select (Workload: new Workload("", SandboxKind, name, Placement.Anywhere, [new ImageUse("sandbox", sandbox.Key!)]),
                Groups: (IReadOnlyList<NodeGroup>)[.. sandbox]);
        var withoutSandbox = sandboxes[null].Select(group => group.AgentSet!).Distinct().Where(agentSet => answers[agentSet].Error is null);
        var byPod = _placed.Select(entry => entry.Workload).Where(workload => workload is { Evidence: PodEvidence.Pod, Refusal: not null });
        var inspected = _placed.SelectMany(entry => entry.Groups).Where(group => group.IsInspected).Select(group => group.AgentSet!.Mirror);
        return new CoverageReport(
            [
                .. sandboxWorkloads.Concat(_placed).GroupBy(entry => (entry.Workload.Namespace, entry.Workload.Kind, entry.Workload.Name))
                    .Select(parts => Evaluate([.. parts], answers)),
            ],
            [
                .. answers.Values.Select(answer => answer.Error).OfType<string>().Distinct(StringComparer.Ordinal),
                .. withoutSandbox.Select(agentSet => $"the agent of RegistryMirror {agentSet.Mirror} cannot determine the sandbox image of "
                    + $"{agentSet.Flavor} nodes: check it with kubectl peili locate, and use --skip-sandbox"),
            ],
            [
                .. Note("No node fits these workloads, so a node like the others is assumed", _assumed),
                .. Note("No node fits these workloads, so they are left out", _skipped),
                .. Note("No dry run was possible for these workloads, so their newest pod counts", byPod),
            ])
        {
            AssumesMirroring = inspected.Any(),
            Warnings = NameList.Note(
                "Nothing is mirrored in the mode Inspect. The verdicts show what spec.mode: Mirror would give in these RegistryMirrors",
                inspected),
        };
    }

    private static WorkloadCoverage Evaluate(
        IReadOnlyList<(Workload Workload, IReadOnlyList<NodeGroup> Groups)> parts, IReadOnlyDictionary<AgentSet, AgentSetAnswer> answers)
    {
        var results =
            from part in parts
            from use in part.Workload.Images
            from nodes in part.Groups.OrderBy(nodes => nodes.Platform, StringComparer.Ordinal)
            let question = new ImageQuestion(nodes.Architecture, use.Image, use.IsVolume)
            let copies = nodes.AgentSet is { } agentSet ? answers[agentSet].Images.GetValueOrDefault(question) : null
            select new Result(use, nodes.Platform, copies, PullJudge.Judge(part.Workload, use, nodes, copies));
        ImageCoverage[] images = [.. results.GroupBy(result => (result.Use.Image, result.Platform)).Select(alike => Merge([.. alike]))];
        var first = parts[0].Workload;
        return new WorkloadCoverage(first.Namespace, first.Kind, first.Name, images.Max(image => image.Verdict), images)
        {
            Evidence = first.Kind == SandboxKind ? null : parts.Max(part => part.Workload.Evidence),
        };
    }

    /// <summary>Joins the results of one image on one platform. The worst counts.</summary>
    private static ImageCoverage Merge(IReadOnlyList<Result> results)
    {
        var worstFirst = results.OrderByDescending(result => result.Finding.Verdict).ToList();
        var (use, platform, _, finding) = worstFirst[0];
        var copies = worstFirst.Select(result => result.Copies).FirstOrDefault(found =>
            found is { Digest: not null } or { Obstacle: PullObstacle.NoHolder });
        return new ImageCoverage(
            use.Image, [.. results.Select(result => result.Use.Container).Distinct(StringComparer.Ordinal)], platform, finding.Verdict,
            copies?.Digest, copies?.Copies, copies?.IsSample == true, finding.Reason, finding.Remedy)
        {
            Grant = use.PullPolicy == "Never" ? null : copies?.Grant,
        };
    }

    private static string[] Note(string text, IEnumerable<Workload> workloads) =>
        NameList.Note(text, workloads.Select(workload => $"{workload.Kind} {workload.Namespace}/{workload.Name}"));

    private sealed record Result(ImageUse Use, string Platform, ImageCopies? Copies, CoverageFinding Finding);
}
