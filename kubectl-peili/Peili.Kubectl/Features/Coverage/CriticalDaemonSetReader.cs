using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Reads the node-critical DaemonSets of all namespaces, except the agents'. A forbidden list only adds a note.</summary>
internal sealed class CriticalDaemonSetReader(ApiClient client, PodAdmission admission, List<string> notes)
{
    private const string PriorityClass = "system-node-critical";

    private static readonly ResourceKind<WorkloadObject> s_kind = WorkloadKinds.BuiltIn.Single(known => known.Kind == "DaemonSet");

    /// <param name="selectedNamespace">The namespace that the user selected; null for all.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task<IReadOnlyList<CriticalDaemonSet>> ReadAsync(string? selectedNamespace, CancellationToken cancellationToken)
    {
        var all = await ListAllowedAsync(selectedNamespace, cancellationToken);
        var critical = all.Where(set => set.PodSpec?.PriorityClassName == PriorityClass);
        var found = new List<CriticalDaemonSet>();
        foreach (var sets in critical.GroupBy(set => set.Metadata.Namespace!, StringComparer.Ordinal))
        {
            found.AddRange(await ReadNamespaceAsync(sets.Key, [.. sets], cancellationToken));
        }

        var assumed = found.Where(set => set.IsTemplateAssumed).Select(set => set.Name);
        notes.AddRange(NameList.Note("For new nodes, the templates of these DaemonSets count, because no dry run was possible", assumed));
        return found;
    }

    /// <summary>A DaemonSet that another operator manages, as Calico's does, counts under its own name.</summary>
    private static WorkloadObject ReadWithoutOwner(WorkloadObject item)
    {
        var unowned = item with { Metadata = item.Metadata with { OwnerReferences = null } };
        return WorkloadFields.Read(unowned, s_kind.ApiVersion, s_kind.Kind);
    }

    private async Task<IReadOnlyList<WorkloadObject>> ListAllowedAsync(string? selectedNamespace, CancellationToken cancellationToken)
    {
        const string Forbidden = "The verdict for new nodes may miss node-critical DaemonSets, such as the network plugin";
        var sets = await Allowed.OrNullAsync(ListAsync(inNamespace: null, cancellationToken), Forbidden, notes);
        if (sets is null && selectedNamespace is not null)
        {
            // The list of workloads reports this refusal already.
            sets = await Allowed.OrNullAsync(ListAsync(selectedNamespace, cancellationToken), Forbidden, unread: []);
        }

        return sets ?? [];
    }

    private async Task<IReadOnlyList<WorkloadObject>> ListAsync(string? inNamespace, CancellationToken cancellationToken)
    {
        var withoutAgents = new ListOptions { Namespace = inNamespace, LabelSelector = $"!{Node.MirrorLabel}" };
        return (await client.ListAsync(s_kind, withoutAgents, ReadWithoutOwner, cancellationToken)).Items;
    }

    private async Task<IEnumerable<CriticalDaemonSet>> ReadNamespaceAsync(
        string name, IReadOnlyList<WorkloadObject> sets, CancellationToken cancellationToken)
    {
        // These namespaces have several pods for each node, so pods are listed only if a verdict can depend on them.
        var workloads = await AdmitAsync(sets, pods: [], cancellationToken);
        if (workloads.All(workload => workload is { Evidence: PodEvidence.DryRun, PullSecrets: [] }))
        {
            return workloads.Select(workload => new CriticalDaemonSet(workload));
        }

        var pods = await WorkloadReader.TryListAsync(client, [WorkloadKinds.Pod], new ListOptions { Namespace = name }, cancellationToken);
        if (pods is null)
        {
            notes.Add($"You may not list the pods of {name}, so its node-critical DaemonSets are assumed to have their pull secrets.");
            return workloads.Select(workload => new CriticalDaemonSet(workload, ArePodsForbidden: true));
        }

        workloads = await AdmitAsync(sets, pods, cancellationToken);
        if (workloads.Any(workload => workload.Pulls.Count > 0))
        {
            var checking = MissingSecrets.ApplyAsync(client, name, workloads, cancellationToken);
            workloads = await Allowed.OrNullAsync(checking, $"The pull secrets of {name} are assumed to exist", notes) ?? workloads;
        }

        return workloads.Select(workload => new CriticalDaemonSet(workload));
    }

    private Task<IReadOnlyList<Workload>> AdmitAsync(
        IReadOnlyList<WorkloadObject> sets, IReadOnlyList<WorkloadObject> pods, CancellationToken cancellationToken)
    {
        var sources = new WorkloadTree(sets, [.. sets, .. pods]).ListSources();
        return admission.AdmitAsync(sources, cancellationToken);
    }
}
