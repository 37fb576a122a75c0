using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;

namespace Peili.Kubectl.Status.Overview;

/// <summary>An installation at a glance.</summary>
/// <param name="Server">The API server.</param>
/// <param name="Namespace">The installation's namespace.</param>
/// <param name="Operator">Who puts everything in place.</param>
/// <param name="Agents">The agents' pods; null where they may not be read.</param>
/// <param name="Mirrors">The RegistryMirrors.</param>
/// <param name="ImageSets">The ImageSets.</param>
/// <param name="Nodes">The nodes by flavor and verdict.</param>
/// <param name="Saved">What did not come from upstream.</param>
/// <param name="Problems">What is wrong or worth knowing, the worst first.</param>
/// <param name="Unread">What could not be read, and why.</param>
internal sealed record InstallationOverview(
    Uri Server,
    string Namespace,
    OperatorOverview Operator,
    AgentsOverview? Agents,
    IReadOnlyList<MirrorOverview> Mirrors,
    IReadOnlyList<ImageSetOverview> ImageSets,
    IReadOnlyList<NodesOverview> Nodes,
    SavedOverview Saved,
    IReadOnlyList<Problem> Problems,
    IReadOnlyList<string> Unread)
{
    /// <summary>Looks. What one may not read besides the two kinds of Peili is left out, and said.</summary>
    public static async Task<InstallationOverview> ReadAsync(
        Installation installation, IReadOnlyList<ReadFeatureStatus> features, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var unread = new List<string>();
        var reading = (
            Mirrors: installation.ReadMirrorsAsync(cancellationToken),
            ImageSets: installation.ReadImageSetsAsync(cancellationToken),
            Nodes: installation.ReadNodesAsync(cancellationToken),
            Ended: SavedOverview.ReadEndedAsync(installation, cancellationToken),
            Deployment: installation.ReadDeploymentAsync(cancellationToken),
            Lease: installation.ReadLeaseAsync(cancellationToken),
            OperatorPods: installation.ReadOperatorPodsAsync(cancellationToken),
            AgentPods: installation.ReadAgentPodsAsync(cancellationToken));
        Task[] all =
        [
            reading.Mirrors, reading.ImageSets, reading.Nodes, reading.Ended, reading.Deployment, reading.Lease, reading.OperatorPods,
            reading.AgentPods,
        ];
        await Task.WhenAll(all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (mirrors, nodes) = (await reading.Mirrors, await reading.Nodes);
        var ended = await Allowed.OrNullAsync(reading.Ended, "the savings", []); // their line says what it counts
        var deployment = await Allowed.OrNullAsync(reading.Deployment, "the operator's Deployment", unread);
        var lease = await Allowed.OrNullAsync(reading.Lease, "the operator's Lease", unread);
        var operatorPods = await Allowed.OrNullAsync(reading.OperatorPods, "the operator's pods", unread);
        var agentPods = await Allowed.OrNullAsync(reading.AgentPods, "the agents' pods", unread);
        var @operator = new OperatorOverview(deployment, lease, operatorPods)
        {
            IsStarting = operatorPods?.Any(pod => PodStartup.IsInProgress(pod, now)) == true
                && operatorPods.All(pod => pod.IsReady || PodStartup.IsInProgress(pod, now)),
            ConnectionFault = await OperatorLog.FindConnectionFaultAsync(installation, operatorPods ?? [], unread, now, cancellationToken),
        };
        var agents = agentPods is null ? null : new AgentsOverview(agentPods.Count, agentPods.Count(pod => pod.IsReady));
        var sets = await Allowed.OrNullAsync(reading.ImageSets, "the ImageSets", unread) ?? [];
        var inputs = new StatusInputs(installation, mirrors, sets, nodes, unread);
        var ofFeatures = new List<FeatureStatus>();
        foreach (var readAsync in features)
        {
            ofFeatures.Add(await readAsync(inputs, cancellationToken));
        }

        var heldNodes = ProblemFinder.LacksLeader(@operator, unread, now)
            ? await StartupTaintProblems.ReadHeldNodesAsync(installation, deployment, unread, cancellationToken)
            : [];
        return new InstallationOverview(
            installation.Server,
            installation.Namespace,
            @operator,
            agents,
            [.. mirrors.Select(MirrorOverview.Of)],
            [.. sets.Select(ImageSetOverview.Of)],
            [
                .. nodes.GroupBy(node => (Flavor: node.Status?.Flavor ?? "", Verdict: node.Status?.Verdict ?? Verdict.Unknown))
                    .Select(group => new NodesOverview(group.Key.Flavor, group.Key.Verdict, group.Count(), group.Count(NodeRow.IsReady)))
                    .OrderByDescending(group => group.Nodes).ThenBy(group => group.Flavor, StringComparer.Ordinal),
            ],
            SavedOverview.Of(nodes, ended),
            [
                .. heldNodes,
                .. ProblemFinder.Find(installation.Namespace, @operator, unread, mirrors, ofFeatures, nodes, now, agentPods),
                .. AgentPullPolicy.ProblemsOf(agentPods ?? []),
            ],
            unread);
    }
}
