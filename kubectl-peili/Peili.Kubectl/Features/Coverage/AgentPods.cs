using System.Net;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The agents' own pods. They cannot pull through an agent, so they are no workloads like the others.</summary>
internal sealed class AgentPods(Installation installation, IReadOnlyList<Agent> agents)
{
    private readonly HashSet<string> _daemonSets = [.. agents.Select(DaemonSetOf).OfType<string>()];

    /// <summary>Returns true for a DaemonSet of agents.</summary>
    public bool Contains(PodSource source) =>
        source.Kind == "DaemonSet" && source.Namespace == installation.Namespace && _daemonSets.Contains(source.Name);

    /// <summary>Returns the images of a new agent pod of each DaemonSet: by a dry run, or else those of the newest pod.</summary>
    public async Task<Dictionary<AgentSet, IReadOnlyList<ImageUse>>> AdmitAsync(
        PodAdmission admission, CancellationToken cancellationToken)
    {
        var sets = await ListDaemonSetsAsync(cancellationToken);
        var admitted = (await admission.AdmitAsync([.. new WorkloadTree(sets, sets).ListSources().Where(Contains)], cancellationToken))
            .Where(workload => workload.Evidence == PodEvidence.DryRun).ToDictionary(workload => workload.Name, StringComparer.Ordinal);
        return agents.GroupBy(AgentSetOf).ToDictionary(agentSet => agentSet.Key, agentSet =>
        {
            var newest = agentSet.MaxBy(agent => agent.Pod.Metadata.CreationTimestamp)!;
            return admitted.GetValueOrDefault(DaemonSetOf(newest) ?? "")?.Images ??
            [
                .. (newest.Pod.Spec?.Containers ?? []).Select(one => new ImageUse(one.Name ?? "", one.Image ?? "", one.ImagePullPolicy)),
            ];
        });
    }

    private static string? DaemonSetOf(Agent agent) =>
        agent.Pod.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Kind == "DaemonSet")?.Name;

    private static AgentSet AgentSetOf(Agent agent) => new(
        agent.Pod.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) ?? "",
        agent.Pod.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel) ?? "");

    private async Task<IReadOnlyList<WorkloadObject>> ListDaemonSetsAsync(CancellationToken cancellationToken)
    {
        var kind = WorkloadKinds.BuiltIn.Single(known => known.Kind == "DaemonSet");
        try
        {
            var options = new ListOptions { Namespace = installation.Namespace };
            var list = await installation.Client.ListAsync(
                kind, options, item => WorkloadFields.Read(item, kind.ApiVersion, kind.Kind), cancellationToken);
            return list.Items;
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Forbidden)
        {
            // The real pods stand in.
            return [];
        }
    }
}
