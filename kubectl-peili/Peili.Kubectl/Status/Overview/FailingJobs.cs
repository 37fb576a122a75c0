using Peili.Crds;
using Peili.Flavors;
using Peili.Kubectl.Common;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Names the work that fails on nodes whose containerd is compatible. Any other node has it in its plan.</summary>
internal static class FailingJobs
{
    private const int MaxNames = 5;

    public static IEnumerable<Problem> Find(IReadOnlyList<NodeMirrorStatus> nodes) =>
        from node in nodes
        where node.Status?.Verdict == Verdict.Compatible
        from finding in node.Status!.Findings
        where finding.Reason == nameof(Finding.JobFailing)
        group node.Key.Name by (finding.Message, finding.Remedy) into same
        let names = NameList.Join([.. same.Order(StringComparer.Ordinal)], MaxNames)
        select new Problem(true, $"On {names}, a job of the agent fails: {same.Key.Message}.", same.Key.Remedy);
}
