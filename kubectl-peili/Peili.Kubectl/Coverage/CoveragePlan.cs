using Peili.Kubectl.Workloads;
using Peili.NodeAgent.Operations.Copies;

namespace Peili.Kubectl.Coverage;

/// <summary>Derives the questions to agents from workloads and nodes, and the report from their answers.</summary>
internal sealed class CoveragePlan
{
    /// <summary>The kind under which the report lists the sandbox image.</summary>
    public const string SandboxKind = "Sandbox";

    private const int MaxNamed = 5;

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
            var groups = nodes.FindFitting(workload.Placement);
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
            .. _placed.SelectMany(entry => entry.Groups).Where(group => group.Pool is not null)
                .DistinctBy(group => (group.Pool, group.Architecture)),
        ];
    }

    /// <summary>Returns the images to ask each pool for, by architecture.</summary>
    public Dictionary<AgentPool, Dictionary<string, HashSet<string>>> ListQuestions() =>
        (from entry in _placed
         from nodes in entry.Groups
         where nodes.Pool is not null
         from use in entry.Workload.Images
         group (nodes.Architecture, use.Image) by nodes.Pool!)
        .ToDictionary(pool => pool.Key, pool => pool.GroupBy(question => question.Architecture, question => question.Image)
            .ToDictionary(images => images.Key, images => images.ToHashSet(StringComparer.Ordinal), StringComparer.Ordinal));

    /// <summary>Returns the report for the answers to <see cref="ListQuestions"/>.</summary>
    public CoverageReport Evaluate(IReadOnlyDictionary<AgentPool, PoolAnswer> answers)
    {
        var sandboxes = _sandboxGroups.ToLookup(group => answers[group.Pool!].SandboxImage, StringComparer.Ordinal);
        var sandboxWorkloads =
            from sandbox in sandboxes
            where sandbox.Key is not null
            let pools = sandbox.Select(nodes => nodes.Pool!).Distinct()
            let name = string.Join('+', pools.Select(pool => $"{pool.Mirror}.{pool.Flavor}"))
            let use = new ImageUse("sandbox", sandbox.Key!, IsNeverPulled: false)
            select (Workload: new Workload("", SandboxKind, name, Placement.Anywhere, [use]),
                Groups: (IReadOnlyList<NodeGroup>)[.. sandbox]);
        var withoutSandbox = sandboxes[null].Select(group => group.Pool!).Distinct().Where(pool => answers[pool].Error is null);
        return new CoverageReport(
            [.. sandboxWorkloads.Concat(_placed).Select(entry => Evaluate(entry.Workload, entry.Groups, answers))],
            [
                .. answers.Values.Select(answer => answer.Error).OfType<string>().Distinct(StringComparer.Ordinal),
                .. withoutSandbox.Select(pool => $"the agent of RegistryMirror {pool.Mirror} cannot determine the sandbox image of "
                    + $"{pool.Flavor} nodes: check it with kubectl peili locate, and use --skip-sandbox"),
            ],
            [
                .. Note(_assumed, "No node fits these workloads, so a node like the others is assumed"),
                .. Note(_skipped, "No node fits these workloads, so they are left out"),
            ]);
    }

    private static WorkloadCoverage Evaluate(
        Workload workload, IReadOnlyList<NodeGroup> groups, IReadOnlyDictionary<AgentPool, PoolAnswer> answers)
    {
        ImageCoverage[] images =
        [
            .. from uses in workload.Images.GroupBy(use => use.Image, StringComparer.Ordinal)
               from platform in groups.GroupBy(nodes => nodes.Platform, StringComparer.Ordinal)
                   .OrderBy(one => one.Key, StringComparer.Ordinal)
               select Evaluate(uses, platform, answers),
        ];
        return new WorkloadCoverage(workload.Namespace, workload.Kind, workload.Name, images.Max(image => image.Verdict), images);
    }

    private static ImageCoverage Evaluate(
        IGrouping<string, ImageUse> uses, IGrouping<string, NodeGroup> platform, IReadOnlyDictionary<AgentPool, PoolAnswer> answers)
    {
        var results = platform.Select(Judge).OrderByDescending(result => result.Finding.Verdict).ToList();
        var finding = uses.Any(use => use.IsNeverPulled) ? CoverageFinding.NeverPulled : results[0].Finding;
        var copies = results.Select(result => result.Copies).FirstOrDefault(found =>
            found is { Digest: not null } or { Obstacle: PullObstacle.NoHolder });
        return new ImageCoverage(
            uses.Key, [.. uses.Select(use => use.Container).Distinct(StringComparer.Ordinal)], platform.Key, finding.Verdict,
            copies?.Digest, copies?.Copies, copies?.IsSample == true, finding.Reason, finding.Remedy);

        (CoverageFinding Finding, ImageCopies? Copies) Judge(NodeGroup group) =>
            group.Pool is not { } pool ? (CoverageFinding.OfNodes(group), null)
            : answers[pool].Images.GetValueOrDefault((group.Architecture, uses.Key)) is { } found
                ? (CoverageFinding.Of(found, pool.Mirror, platform.Key), found)
                : (CoverageFinding.OfSilentPool(pool), null);
    }

    private static string[] Note(List<Workload> workloads, string text)
    {
        var names = workloads.Take(MaxNamed).Select(workload => $"{workload.Kind} {workload.Namespace}/{workload.Name}");
        var more = workloads.Count > MaxNamed ? $" and {workloads.Count - MaxNamed} more" : "";
        return workloads.Count == 0 ? [] : [$"{text}: {string.Join(", ", names)}{more}."];
    }
}
