using Peili.Crds;
using Peili.Crds.BuiltIn;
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

    /// <summary>Lists the problems. The operator's come first, because without it all other statuses are outdated.</summary>
    public static IReadOnlyList<Problem> Find(
        string inNamespace, OperatorOverview @operator, IReadOnlyList<string> unread, IReadOnlyList<RegistryMirror> mirrors,
        IReadOnlyList<FeatureStatus> features, IReadOnlyList<NodeMirrorStatus> nodes, DateTimeOffset now,
        IReadOnlyList<Pod>? agentPods = null)
    {
        var isJoining = nodes.ToLookup(node => JoiningNodes.Contains(node, mirrors, now));
        var ofNodes = new NodeProblems(inNamespace, mirrors, new AgentStartup(mirrors, agentPods, now));
        Problem[] problems = [.. OfOperator(inNamespace, @operator, unread, now), .. OfMirrors(mirrors, @operator, now),
            .. IgnoredSpecs.Find(inNamespace, mirrors, now),
            .. OfOutages(mirrors, features, now), .. OfOutagesWithoutImages(mirrors), .. RefusedImages.Note(nodes),
            .. features.SelectMany(feature => feature.Problems),
            .. ofNodes.Find(isJoining[false]), .. JoiningNodes.Note(isJoining[true]), .. SideProblems.Find(mirrors, nodes),
            .. OpenImageNotes.Find(mirrors),
            .. GrantProblems.Find(mirrors, nodes), .. SettingNotes.Find(mirrors), .. StartupTaintProblems.NoteUntaintedNodes(mirrors)];
        return [.. problems.OrderBy(problem => problem.IsWrong ? 0 : 1)];
    }

    public static bool LacksLeader(OperatorOverview @operator, IReadOnlyList<string> unread, DateTimeOffset now) =>
        !@operator.Leads(now) && !unread.Any(what => what.StartsWith("the operator's Lease", StringComparison.Ordinal));

    private static IEnumerable<Problem> OfOperator(string inNamespace, OperatorOverview @operator, IReadOnlyList<string> unread, DateTimeOffset now)
    {
        var isDeploymentUnread = unread.Any(what => what.StartsWith("the operator's Deployment", StringComparison.Ordinal));
        var lacksLeader = LacksLeader(@operator, unread, now);
        var logs = $"kubectl -n {inNamespace} logs deployment/peili-operator";
        if (@operator.Replicas is null && !isDeploymentUnread)
        {
            yield return new(
                true,
                $"There is no operator in namespace {inNamespace}, so this status is outdated.",
                $"Set --namespace to the namespace of the installation, or install Peili ({Advice.Install}).");
            yield break;
        }

        if (@operator.LacksImage)
        {
            var effect = lacksLeader ? ", so this status is outdated"
                : @operator.IsRolloutStuck ? ", so the former version still runs"
                : "";
            var text = $"A pod of the operator cannot pull its image{effect}. {string.Join(". ", @operator.Troubles)}.";
            yield return new(true, text, PullAdvice.ForOperator(@operator, inNamespace));
            yield break;
        }

        if (@operator.ConnectionFault is { } fault)
        {
            yield return new(true, $"A pod of the operator {fault}.", logs);
        }
        else if (@operator.IsStarting && (@operator.Ready < @operator.Replicas || @operator.IsRolloutStuck || lacksLeader))
        {
            yield return Problem.Waiting(true, "The operator is starting, so this status may be outdated.");
            yield break;
        }
        else if (@operator.Ready < @operator.Replicas && @operator is { LostNodes: [var node, ..], Troubles: [] })
        {
            yield return new(
                true,
                $"{@operator.Ready} of {@operator.Replicas} replicas of the operator are ready, because node {node} is not ready. "
                + "If the node stays down, Kubernetes starts the replica elsewhere.",
                $"kubectl describe node {node}");
        }
        else if (@operator.Replicas is { } wanted && @operator.Ready < wanted)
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
                "Repair the pod's error, or install the former version again.");
        }

        if (lacksLeader)
        {
            yield return new(true, "The operator has no leader, so this status is outdated.", logs);
        }
    }

    private static IEnumerable<Problem> OfMirrors(IReadOnlyList<RegistryMirror> mirrors, OperatorOverview @operator, DateTimeOffset now)
    {
        if (mirrors.Count == 0)
        {
            var create = @operator.IsFromHelm ? HelmAdvice.CreateMirror : Advice.CreateMirror;
            yield return new(true, "There is no RegistryMirror: nothing is mirrored.", create);
        }

        var emptyPools = EmptyPools.Find(mirrors);
        foreach (var mirror in mirrors)
        {
            var name = $"RegistryMirror {mirror.Metadata.Name}";
            var describe = $"kubectl describe registrymirror {mirror.Metadata.Name}";
            var conditions = mirror.Status?.Conditions ?? [];
            if (conditions.Count == 0)
            {
                var text = $"{name}: the operator has not reconciled it yet.";
                yield return now - mirror.Metadata.CreationTimestamp < PodStartup.SettlingTime
                    ? Problem.Waiting(true, text)
                    : new(true, text, "Try again in a minute. If it persists, see the operator's log.");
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
                else if (RemedyHint.RestOf(condition.Message) is { } settings)
                {
                    yield return new(true, $"{name}: {settings}", describe);
                }
            }

            if (Of(conditions, "Ready") is { Reason: "NoNodes" or nameof(Verdict.Unsupported) } ready)
            {
                yield return new(!emptyPools.Contains(mirror), $"{name}, {ready.Reason}: {ready.Message}", describe);
            }

            if (Of(conditions, "Progressing") is { Status: "True" } progressing)
            {
                var text = $"{name}, {progressing.Reason}: {progressing.Message}";
                yield return conditions.Any(IsWrong) ? new(false, text, "") : Problem.Waiting(false, text);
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
                $"{RemedyOf(outage)} To see which workloads can still start, run: kubectl peili coverage -A");

    private static IEnumerable<Problem> OfOutagesWithoutImages(IReadOnlyList<RegistryMirror> mirrors)
    {
        var outages = mirrors.SelectMany(mirror => mirror.Status?.OutagesWithoutImages ?? []);
        return NameList.Note("Pulls have failed from registries of which no node has an image", outages.Select(Describe))
            .Select(note => new Problem(false, note, "Check the image names of the pods that do not start. The note ends by itself."));

        static string Describe(RegistryOutage outage) => $"{outage.Host} ({outage.Reason})";
    }

    private static string RemedyOf(RegistryOutage outage) => outage.Reason switch
    {
        "RateLimited" => "Pull with credentials, or add a mirror.",
        "ServerError" => "Check the registry.",
        "TlsFailure" => "Check the registry's certificate, and the nodes' CAs and proxy.",
        _ => "Check the registry, and the nodes' DNS, proxy and firewall.",
    };

    private static bool IsWrong(Condition condition) => condition is { Type: "Degraded" or "Conflicted", Status: "True" } or { Type: "PodSecurityReady", Status: "False" };

    private static Condition? Of(IReadOnlyList<Condition> conditions, string type) => conditions.FirstOrDefault(condition => condition.Type == type);
}
