using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Hosting;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Reads the state of a RegistryMirror, before and after the steps of a reconcile. It writes nothing.</summary>
internal sealed class MirrorObserver(
    ClusterCache cache,
    NodeAssignments assignments,
    AgentReports reports,
    UsedRegistries usedRegistries,
    MirrorAgents agents,
    MissingPods missingPods,
    IEnumerable<IAgentImageSource> imageSources,
    StartupTaint taint,
    NodeRegistrations registrations,
    Refusals refusals,
    ReconcileFailures failures,
    FailureTable jobs,
    OperatorOptions options)
{
    /// <summary>Reads the inputs of the steps.</summary>
    public MirrorPass ReadInputs(RegistryMirror mirror)
    {
        var name = mirror.Key.Name;
        var all = assignments.All().ToArray();
        var assigned = all.Where(node => node.Assignment.Mirror == name).ToArray();
        var lost = all.Where(node => node.Assignment.Losers.Contains(name));
        var leaving = all.Where(node => node.Node.Mirror == name && !NodeLabels.Match(node.Node, node.Assignment));
        var image = mirror.Spec.Agent.Image.Length > 0 ? mirror.Spec.Agent.Image : options.AgentImage;
        var pods = cache.Pods.Items.Values
            .Where(pod => pod.IsAgent && pod.Metadata.Labels!.GetValueOrDefault(Node.MirrorLabel) == name).ToArray();
        var replies =
            from node in assigned
            let report = reports.Of(node.Node.Name)
            where report is { IsReachable: true }
            select (node.Node, report.Reply!);
        return new MirrorPass
        {
            Mirror = mirror,
            Nodes = [.. assigned.Select(node => (node.Node, node.Assignment.Flavor, StatusOf(node.Node, name)))],
            Lost = [.. lost.Select(node => (node.Node.Name, node.Assignment.Mirror!))],
            Leaving = [.. leaving.Select(node => node.Node.Name)],
            AgentPods = pods,
            AgentImage = image,
            Bootstrap = BootstrapDiscovery.Of(mirror, image, pods, [.. replies]),
            KeepsFailing = failures.IsFailing(MirrorController.SubjectOf(name)),
        };
    }

    /// <summary>Combines the results of the steps with everything else that the status reports.</summary>
    public async Task<MirrorObservation> ObserveAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        var others = agents.DaemonSetsOf(pass.Name).Where(set => !pass.Applied.ContainsKey(set.Key));
        var daemonSets = pass.Applied.Values.Concat(others).OrderBy(set => set.Metadata.Name, StringComparer.Ordinal).ToArray();
        var refusedPods = await missingPods.ExplainAsync(daemonSets, cancellationToken);
        var ownNamespace = cache.Namespaces.Items.GetValueOrDefault(new NamespacedName(null, options.Namespace));
        var tainted = pass.Nodes.Select(node => (node.Node.Name, Why: taint.WhyItStays(node.Node) ?? ""))
            .Where(node => node.Why.Length > 0);
        var isUsed = RegistryOutages.Of(pass.Nodes.Select(node => (node.Node.Name, reports.Of(node.Node.Name), node.Status)))
            .ToLookup(outage => usedRegistries.MayContain(outage.Host));
        var asked = pass.Nodes.Select(node => reports.Of(node.Node.Name)).OfType<AgentReport>().ToList();
        return new MirrorObservation(
            pass.Mirror,
            MirrorState.Errors(pass.Mirror),
            pass.Missing,
            pass.Nodes,
            pass.Lost,
            daemonSets,
            MirrorState.MayChange(pass.Mirror) ? pass.WantedDaemonSets : daemonSets.Length,
            pass.AgentPods,
            pass.Leaving,
            pass.Remediation,
            options.Namespace,
            ownNamespace?.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce) ?? "")
        {
            AgentImage = pass.AgentImage,
            Loss = Remediation.FindLoss(cache, pass.Name),
            OtherPools = PoolComparison.Of(pass.Mirror, cache.Mirrors.Items.Values),
            Bootstrap = pass.Bootstrap,
            AwaitingImage = [.. pass.AgentPods.Where(pod => imageSources.Any(source => source.IsPending(pod))).Select(pod => pod.Key.Name)],
            Refused = [.. refusals.Of(pass.Name), .. refusedPods],
            Failures = [.. failures.Of(pass.Name), .. jobs.Read().Select(failure => $"its job {failure.Message}")],
            IsStuck = pass.Error is not (null or ApiException { IsRefused: true }),
            Outages = [.. isUsed[true]],
            OutagesWithoutImages = [.. isUsed[false]],
            AreAgentsSilent = asked.Count > 0 && !asked.Exists(report => report.IsReachable),
            UntaintedNode = registrations.FindUntainted(pass.Mirror),
            Tainted = [.. tainted.OrderBy(node => node.Name, StringComparer.Ordinal)],
        };
    }

    /// <summary>Ignores a status from the time when another RegistryMirror had the node.</summary>
    private NodeMirrorStatusStatus? StatusOf(Node node, string mirror) =>
        cache.Statuses.Items.GetValueOrDefault(node.Key)?.Status is { } status && status.Mirror == mirror ? status : null;
}
