using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Finds what is wrong with an installation, and what to do next.</summary>
internal static class ProblemFinder
{
    public const string PausedAnnotation = "peili.dev/paused";

    private const int MostNames = 5;

    /// <summary>Lists the problems. The operator's come first, because without it all other statuses are outdated.</summary>
    public static IReadOnlyList<Problem> Find(
        string inNamespace, OperatorOverview @operator, IReadOnlyList<string> unread, IReadOnlyList<RegistryMirror> mirrors,
        IReadOnlyList<FeatureStatus> features, IReadOnlyList<NodeMirrorStatus> nodes, DateTimeOffset now)
    {
        var isJoining = nodes.ToLookup(node => JoiningNodes.Contains(node, mirrors, now));
        Problem[] problems = [.. OfOperator(inNamespace, @operator, unread, now), .. OfMirrors(mirrors), .. IgnoredSpecs.Find(inNamespace, mirrors, now),
            .. OfOutages(mirrors, features, now), .. features.SelectMany(feature => feature.Problems),
            .. OfNodes(inNamespace, [.. isJoining[false]], mirrors), .. JoiningNodes.Note(isJoining[true]),
            .. OfFullDisks(nodes), .. LeftoverHosts.Find(nodes), .. GrantProblems.Find(mirrors, nodes),
            .. UnusedSettingNotes.Find(mirrors)];
        return [.. problems.OrderBy(problem => problem.IsWrong ? 0 : 1)];
    }

    private static IEnumerable<Problem> OfOperator(string inNamespace, OperatorOverview @operator, IReadOnlyList<string> unread, DateTimeOffset now)
    {
        var isDeploymentUnread = unread.Any(what => what.StartsWith("the operator's Deployment", StringComparison.Ordinal));
        var logs = $"kubectl -n {inNamespace} logs deployment/peili-operator";
        if (@operator.Replicas is null && !isDeploymentUnread)
        {
            yield return new(
                true,
                $"There is no operator in namespace {inNamespace}, so this status is outdated.",
                $"Set --namespace to the namespace of the installation, or install Peili ({Advice.Install}).");
            yield break;
        }

        if (@operator.Replicas is { } wanted && @operator.Ready < wanted)
        {
            yield return new(
                true,
                $"{@operator.Ready} of {wanted} replicas of the operator are ready.{string.Concat(@operator.Troubles.Select(trouble => $" {trouble}."))}",
                @operator.Troubles.Count > 0 ? logs : $"kubectl -n {inNamespace} describe pods -l app.kubernetes.io/component=operator");
        }
        else if (@operator.IsRolloutStuck)
        {
            // The former pods stay ready while a rollout is stuck.
            yield return new(
                true,
                $"A new pod of the operator does not start, so the former version still runs. {string.Join(". ", @operator.Troubles)}.",
                "docs/upgrade.md, Roll back");
        }

        if (!@operator.Leads(now) && !unread.Any(what => what.StartsWith("the operator's Lease", StringComparison.Ordinal)))
        {
            yield return new(
                true, "The operator has no leader, so this status is outdated.", $"{logs}; docs/reference/alerts.md, PeiliOperatorNoLeader");
        }
    }

    private static IEnumerable<Problem> OfMirrors(IReadOnlyList<RegistryMirror> mirrors)
    {
        if (mirrors.Count == 0)
        {
            yield return new(true, "There is no RegistryMirror: nothing is mirrored.", Advice.CreateMirror);
        }

        foreach (var mirror in mirrors)
        {
            var name = $"RegistryMirror {mirror.Metadata.Name}";
            var describe = $"kubectl describe registrymirror {mirror.Metadata.Name}";
            var conditions = mirror.Status?.Conditions ?? [];
            if (conditions.Count == 0)
            {
                yield return new(true, $"{name}: the operator has not reconciled it yet.", "Try again in a minute. If it persists, see the operator's log.");
            }

            foreach (var condition in conditions.Where(IsWrong))
            {
                // NeedsConfiguration is said of the nodes, with the remedy of each.
                if (condition.Reason == "ContainersLost" && ConditionCommand.Split(condition.Message) is var (loss, command))
                {
                    var text = $"{name}, {condition.Reason}: {loss} To continue, delete the pod that holds this report.";
                    yield return new(true, text, command);
                }
                else if (condition.Reason != nameof(Verdict.NeedsConfiguration))
                {
                    yield return new(true, $"{name}, {condition.Reason}: {condition.Message}", describe);
                }
            }

            if (Of(conditions, "Ready") is { Reason: "NoNodes" or nameof(Verdict.Unsupported) } ready)
            {
                yield return new(true, $"{name}, {ready.Reason}: {ready.Message}", describe);
            }

            if (Of(conditions, "Progressing") is { Status: "True" } progressing)
            {
                yield return new(false, $"{name}, {progressing.Reason}: {progressing.Message}", "");
            }

            if (mirror.Metadata.Annotations?.GetValueOrDefault(PausedAnnotation) is not null and not "false")
            {
                yield return new(false, $"{name} is paused: the operator changes nothing.", $"kubectl annotate registrymirror {mirror.Metadata.Name} {PausedAnnotation}-");
            }
        }
    }

    private static IEnumerable<Problem> OfOutages(
        IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<FeatureStatus> features, DateTimeOffset now) =>
        from mirror in mirrors
        from outage in mirror.Status?.Outages ?? []
        select features.Any(feature => feature.ReplacesRegistry(outage.Host))
            ? new Problem(false, $"Registry {outage.Host} is down ({outage.Reason}), but no pod needs it: the images are loaded.", "")
            : new Problem(
                true,
                $"Registry {outage.Host} is down for {outage.Nodes} of {mirror.Status!.Nodes.Selected} nodes "
                + $"of RegistryMirror {mirror.Metadata.Name}, "
                + $"for {Age.Of(outage.Since, now)} ({outage.Reason}). {outage.Message.ReplaceLineEndings(" ")}",
                "docs/reference/alerts.md, PeiliUpstreamDown");

    private static IEnumerable<Problem> OfFullDisks(IReadOnlyList<NodeMirrorStatus> nodes)
    {
        var full = nodes.Select(node => (node.Metadata.Name, Condition: Of(node.Status?.Conditions ?? [], "LayersKept")))
            .Where(node => node.Condition is { Status: "False" }).OrderBy(node => node.Name, StringComparer.Ordinal).ToList();
        if (full is [var (first, condition), ..])
        {
            var names = NameList.Join(full.ConvertAll(node => node.Name ?? ""), maxNames: 1);
            yield return new(true, $"Node {names}, {condition!.Reason}: {condition.Message}", $"kubectl describe node {first}");
        }
    }

    private static IEnumerable<Problem> OfNodes(
        string inNamespace, IReadOnlyList<NodeMirrorStatus> nodes, IReadOnlyList<RegistryMirror> mirrors)
    {
        var groups = nodes.Where(node => !NodeRow.IsReady(node))
            .GroupBy(node => (
                Verdict: node.Status?.Verdict ?? Verdict.Unknown,
                Reason: NodeRow.ReadyOf(node)?.Reason ?? "NotSeenYet",
                Offer: RemediationOffer.For(node, mirrors),
                TurnOn: AdviseTurningOn(inNamespace, node, mirrors)))
            .OrderByDescending(group => group.Count());
        foreach (var group in groups)
        {
            string[] names = [.. group.Select(node => node.Metadata.Name ?? "").Order(StringComparer.Ordinal)];
            var listed = NameList.Join(names, MostNames);
            var message = NodeRow.ReadyOf(group.First())?.Message is { Length: > 0 } said ? $" {said.Split('\n')[0]}" : "";
            var count = names.Length == 1 ? $"Node {listed} does" : $"{names.Length} nodes do";
            var of = names.Length == 1 ? "" : $" ({listed})";
            if (NodeRow.AwaitsRestart(group.First()))
            {
                yield return new(false, $"{count} not mirror yet{of}.{message}", "");
                continue;
            }

            if (group.Key.Offer is { } offer)
            {
                yield return new(true, $"{count} not mirror{of}, {group.Key.Reason}.{message} {RemediationOffer.Explanation}", offer);
                continue;
            }

            if (group.Key is { Reason: "HostsNotWritten", Verdict: not Verdict.Unsupported })
            {
                yield return new(false, $"{count} not mirror yet{of}.{message}", group.Key.TurnOn ?? "kubectl get nodemirrorstatus");
                continue;
            }

            yield return group.Key.Verdict == Verdict.Unsupported
                ? new(false, $"{count} not support mirroring{of}.{message}", "")
                : new(true, $"{count} not mirror{of}, {group.Key.Reason}.{message}", $"kubectl peili check {names[0]}");
        }
    }

    private static string? AdviseTurningOn(string inNamespace, NodeMirrorStatus node, IReadOnlyList<RegistryMirror> mirrors)
    {
        var mirror = mirrors.FirstOrDefault(one => one.Key.Name == node.Status?.Mirror);
        return mirror is { Spec.Mode: MirrorMode.Inspect } ? MirrorAdvice.TurnOn(mirror, inNamespace) : null;
    }

    private static bool IsWrong(Condition condition) => condition is { Type: "Degraded" or "Conflicted", Status: "True" } or { Type: "PodSecurityReady", Status: "False" };

    private static Condition? Of(IReadOnlyList<Condition> conditions, string type) => conditions.FirstOrDefault(condition => condition.Type == type);
}
