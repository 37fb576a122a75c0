using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The conditions of a RegistryMirror.</summary>
internal static class MirrorConditions
{
    public const string Ready = "Ready";
    public const string Stalled = "Stalled";
    public const string Progressing = "Progressing";
    public const string Degraded = "Degraded";
    public const string Conflicted = "Conflicted";
    public const string PodSecurityReady = "PodSecurityReady";
    public const string UpstreamAvailable = "UpstreamAvailable";

    /// <summary>All of them, on top of those there were.</summary>
    public static IReadOnlyList<Condition> Of(MirrorObservation seen, DateTimeOffset now)
    {
        IReadOnlyList<Condition> conditions = seen.Mirror.Status?.Conditions ?? [];
        var degraded = DegradedOf(seen, now);
        var (progressing, conflicted, security) = (ProgressingOf(seen, now), ConflictedOf(seen), SecurityOf(seen));
        var upstream = seen is { AreAgentsSilent: true, Outages.Count: 0 }
            ? Make(UpstreamAvailable, "Unknown", MirrorReasons.NoAgentResponds, "No agent responds, so an outage would go unnoticed.")
            : RegistryOutages.ConditionOf(seen.Outages);
        var ready = ReadyOf(seen, degraded, now);
        degraded = AddSettingsWithoutEffect(degraded, seen);
        if (seen.Loss is { } loss)
        {
            // The loss of an API server causes other problems, which must not hide it.
            // The message must end with its command.
            var message = string.Join(' ', seen.OtherPools.LostProtection.Take(1).Append(loss.Describe(seen.Namespace)));
            degraded = Make(Degraded, "True", MirrorReasons.ContainersLost, message);
        }

        foreach (var condition in new[] { ready, StalledOf(seen), progressing, degraded, conflicted, security, upstream })
        {
            conditions = (condition with { ObservedGeneration = seen.Mirror.Metadata.Generation }).In(conditions, now);
        }

        return conditions;
    }

    /// <summary>
    /// True if the spec is accepted, the agents are rolled out, and nine in ten nodes mirror. Helm, Flux and Argo CD wait for it. In a
    /// large cluster some node always comes or goes, so once it is true, nodes that start do not count.
    /// </summary>
    private static Condition ReadyOf(MirrorObservation seen, Condition degraded, DateTimeOffset now)
    {
        if (seen.Errors.Count > 0 || seen.Missing.Count > 0 || seen.IsRefused || seen.IsStuck)
        {
            return Make(Ready, "False", degraded.Reason, degraded.Message);
        }

        if (seen.Nodes.Count == 0)
        {
            return Make(Ready, "True", "NoNodes", "No node is selected, or other RegistryMirrors own all selected nodes.");
        }

        var able = seen.Nodes.Where(node => node.Flavor.Verdict != Flavors.FlavorVerdict.Unsupported).ToArray();
        if (able.Length == 0)
        {
            return Make(Ready, "False", nameof(Verdict.Unsupported), "None of the selected nodes supports mirroring. See status.flavors for the reasons.");
        }

        var wasRolledOut = seen.Mirror.Status?.Conditions.Any(condition => condition is { Type: Ready, Status: "True" } && condition.ObservedGeneration == seen.Mirror.Metadata.Generation) == true;
        string[] blocked =
            [.. able.Where(node => !node.Node.IsUnreachable && MirroringNodes.CannotBeChecked(node.Status)).Select(node => node.Node.Name)];
        if (!wasRolledOut && blocked.Length > Rollout.Tolerated(able.Length, unreachable: 0))
        {
            var message = $"The agents cannot check containerd on {Names.Of(blocked)}. kubectl peili status has the remedy.";
            return NotYet(MirrorReasons.NeedsConfiguration, message);
        }

        if (!Rollout.HasReachedNodes(seen, wasRolledOut, now))
        {
            return NotYet("RollingOut", "The agents are being rolled out. See the condition Progressing.");
        }

        if (seen.Mirror.Spec.Mode == MirrorMode.Inspect)
        {
            var waiting = able.Count(node => node.Status is null or { Verdict: Verdict.Unknown });
            return !wasRolledOut && waiting > Rollout.Tolerated(able.Length, able.Count(node => node.Node.IsUnreachable))
                ? NotYet("NodesNotReady", $"{waiting} of {able.Length} nodes have no verdict yet.")
                : Make(Ready, "True", "Inspecting", "Nothing is mirrored. See kubectl get nodemirrorstatus, then set spec.mode to Mirror.");
        }

        var reachable = able.Where(node => !node.Node.IsUnreachable).ToArray();
        var anyMirrors = reachable.Any(node => MirroringNodes.Mirrors(node.Status));
        var lacking = reachable.Where(node => !MirroringNodes.Mirrors(node.Status))
            .Where(node => !anyMirrors || !DeferredRestart.IsPending(node.Status))
            .Where(node => !wasRolledOut || !MirroringNodes.IsStarting(node.Node, node.Status, seen.Mirror.Spec, now)).ToArray();
        var tolerated = Rollout.Tolerated(reachable.Length, unreachable: 0);
        var names = Names.Of([.. lacking.Select(node => node.Node.Name)]);
        var summary = $"{lacking.Length} of {able.Length} nodes do not mirror yet: {names}.";
        if (lacking.Count(node => !MirroringNodes.NeedsConfiguration(node.Status)) > tolerated)
        {
            return NotYet("NodesNotReady", $"{summary} Run kubectl describe nodemirrorstatus for the reasons.");
        }

        // This reason is final: waiting does not help. So kubectl peili install stops at it.
        if (lacking.Length > tolerated)
        {
            return Make(Ready, "False", MirrorReasons.NeedsConfiguration, $"{summary} kubectl peili status has the remedy.");
        }

        var notReady = able.Where(node => !MirroringNodes.Mirrors(node.Status)).Select(node => node.Node.Name).ToArray();
        return notReady.Length > 0
            ? Make(Ready, "True", "RolledOut", $"{able.Length - notReady.Length} of {able.Length} nodes mirror. Not ready: {Names.Of(notReady)}. Run kubectl describe nodemirrorstatus for the reasons.")
            : Make(Ready, "True", "Mirroring", $"All {able.Length} nodes mirror.");

        // Rejected writes and failing reconciles are why nodes do not mirror.
        Condition NotYet(string reason, string message) => seen.Refused.Count + seen.Failures.Count > 0
            ? Make(Ready, "False", degraded.Reason, degraded.Message)
            : Make(Ready, "False", reason, message);
    }

    /// <summary>What only an edit mends, as kstatus reads it.</summary>
    private static Condition StalledOf(MirrorObservation seen) => seen.Errors.Count > 0
        ? Make(Stalled, "True", "InvalidSpec", string.Join("; ", seen.Errors))
        : Make(Stalled, "False", "Accepted", "The spec is valid.");

    private static Condition ProgressingOf(MirrorObservation seen, DateTimeOffset now)
    {
        if (MirrorState.IsPaused(seen.Mirror))
        {
            return Make(Progressing, "False", "Paused", $"Paused by the annotation {MirrorState.PausedAnnotation}.");
        }

        var unfinished = DownNodes.FindUnfinished(seen, now);
        return seen.Mirror.Metadata.DeletionTimestamp is not null ? Make(Progressing, "True", "Deleting", $"Releasing nodes: {Names.Of(seen.Leaving)}.")
            : seen.Errors.Count > 0 ? Make(Progressing, "False", "InvalidSpec", "The spec is invalid. The agents keep their current settings.")
            : seen.Leaving.Count > 0 ? Make(Progressing, "True", "LeavingNodes", $"Releasing nodes: {Names.Of(seen.Leaving)}.")
            : seen.DaemonSets.Count != seen.Wanted ? Make(Progressing, "True", "RollingOut", "Creating the DaemonSets of the agents.")
            : unfinished.Length > 0 ? Make(
                Progressing,
                "True",
                "RollingOut",
                $"{unfinished.Sum(set => set.Status?.NumberAvailable ?? 0)} of {unfinished.Sum(set => set.Status?.DesiredNumberScheduled ?? 0)} agents of {Names.Of([.. unfinished.Select(set => set.Metadata.Name!)])} are available.")
            : seen.Remediation is { Running: { } node } remediation ? Make(Progressing, "True", "Remediating", $"Remediating node {node}; {remediation.Waiting} more are waiting.")
            : SettledOf(seen);
    }

    private static Condition SettledOf(MirrorObservation seen)
    {
        var pending = seen.Nodes.FirstOrDefault(node => DeferredRestart.IsPending(node.Status)).Node;
        if (pending is null)
        {
            var exception = seen.DaemonSets.All(set => set.IsRolledOut) ? "" : ", except on nodes that are down";
            return Make(Progressing, "False", "RolledOut", $"All agents run the latest revision{exception}.");
        }

        var message = $"{pending.Name} is the only control plane. It mirrors after its next reboot, or when you restart its containerd.";
        return Make(Progressing, "False", NodeReasons.RestartPending, message);
    }

    private static Condition DegradedOf(MirrorObservation seen, DateTimeOffset now)
    {
        if (seen.Errors.Count > 0)
        {
            return Make(Degraded, "True", "InvalidSpec", string.Join("; ", seen.Errors));
        }

        if (seen.Missing.Count > 0)
        {
            return Make(Degraded, "True", "ReferenceMissing", $"Not found: {string.Join(", ", seen.Missing)}. The agents keep their current settings.");
        }

        if (seen.Refused.Count > 0)
        {
            return Make(
                Degraded,
                "True",
                "Refused",
                $"The API server rejected {seen.Refused[0].Text.TrimEnd('.')}{More(seen.Refused.Count)}. "
                + $"Exempt namespace {seen.Namespace} from the policy, adapt spec.agent to it, "
                + "or apply the manifests of this version if rights are missing.");
        }

        if (seen.Failures.Count > 0)
        {
            return Make(
                Degraded,
                "True",
                "ReconcileFailed",
                $"The operator cannot reconcile {seen.Failures[0]}{More(seen.Failures.Count)}. "
                + "It keeps retrying; its log has the details.");
        }

        if (seen.Tainted.Count > 0)
        {
            return Make(Degraded, "True", "StartupTaintStays", $"The API server refuses to remove the startup taint of {Names.Of([.. seen.Tainted.Select(node => node.Node)])}: {seen.Tainted[0].Why}");
        }

        if (seen.Remediation is { Failed: [var failed, ..] all } remediation)
        {
            return Make(
                Degraded,
                "True",
                "RemediationFailed",
                $"Remediation of node {Names.Of(all)} failed{(remediation.IsStopped ? ", so no other node is remediated" : "")}: {remediation.Why} Fix the problem, then delete the pod {seen.Namespace}/{Remediation.PodNameOf(failed)}.");
        }

        var broken = FailingAgents.Find(seen, now);
        if (broken.Length > 0)
        {
            var reason = DownNodes.FindUnfinished(seen, now).Length > 0 ? MirrorReasons.RolloutStopped : MirrorReasons.AgentsFailing;
            var nodes = Names.Of([.. broken.Select(pod => pod.TargetNode ?? $"pod {pod.Metadata.Name}")]);
            return Make(Degraded, "True", reason, $"Agents do not become ready on {nodes}: {broken[0].Trouble?.TrimEnd('.')}.");
        }

        // Progressing reports a remediation that is running.
        var needing = seen.Nodes.Where(node => MirroringNodes.NeedsConfiguration(node.Status) && !DeferredRestart.IsPending(node.Status))
            .Select(node => node.Node.Name).ToArray();
        if (needing.Length > 0 && seen.Remediation?.Running is null)
        {
            var message = $"containerd needs configuration on {Names.Of(needing)}. {RemedyHint.Text}";
            return Make(Degraded, "True", nameof(Verdict.NeedsConfiguration), message);
        }

        // The digest of the agents' image is known only after a node has pulled it.
        var awaitsDigest = seen.Bootstrap is { AgentImage: "" }
            && (seen.Nodes.Count == 0 || !Rollout.HasReachedNodes(seen, wasRolledOut: false, now));
        return !awaitsDigest && BootstrapImages.FindProblem(seen.Mirror.Spec, seen.AgentImage, seen.Bootstrap) is { } obstacle
            ? Make(Degraded, "True", "BootstrapUnavailable", $"New nodes cannot start from their peers. {obstacle}")
            : Make(Degraded, "False", "AsExpected", "No problems.");
    }

    /// <summary>Another problem keeps its reason, but does not hide these settings: one of them may be its cause.</summary>
    private static Condition AddSettingsWithoutEffect(Condition degraded, MirrorObservation seen)
    {
        // The most serious come first, because the message has a limit.
        string[] ineffective = [.. seen.OtherPools.LostProtection, .. IneffectiveSettings.Find(seen.Mirror.Spec)];
        var message = string.Join(' ', [.. ineffective, .. seen.OtherPools.Notes, .. UnusedSettings.Find(seen.Mirror.Spec)]);
        if (message.Length == 0 || degraded.Reason == MirrorReasons.InvalidSpec)
        {
            return degraded;
        }

        if (degraded.Status == "True")
        {
            // Opened private images keep their documented reason while nodes need configuration.
            var isHidden = degraded.Reason == MirrorReasons.NeedsConfiguration && seen.OtherPools.LostProtection.Count > 0;
            return Make(Degraded, "True", isHidden ? MirrorReasons.IneffectiveSetting : degraded.Reason, $"{degraded.Message} {message}");
        }

        if (ineffective.Length > 0)
        {
            return Make(Degraded, "True", MirrorReasons.IneffectiveSetting, message);
        }

        return Make(Degraded, "False", seen.OtherPools.Notes.Count > 0 ? MirrorReasons.PoolsDiffer : MirrorReasons.UnusedSetting, message);
    }

    private static Condition ConflictedOf(MirrorObservation seen) =>
        seen.Lost.Count == 0
            ? Make(Conflicted, "False", "NoConflict", "No other RegistryMirror owns nodes that this one selects.")
            : Make(
                Conflicted,
                "True",
                "NodesHeldByOther",
                $"Other RegistryMirrors own nodes that this one also selects: {Names.Of([.. seen.Lost.Select(lost => $"{lost.Node} ({lost.Winner})")])}. Narrow one of the node selectors, or set spec.priority.");

    private static Condition SecurityOf(MirrorObservation seen) =>
        seen.Enforce == PodSecurity.Privileged
            ? Make(PodSecurityReady, "True", "Privileged", $"Namespace {seen.Namespace} admits agents.")
            : seen.Mirror.Spec.PodSecurity == PodSecurityMode.Apply && MirrorState.MayChange(seen.Mirror) && !seen.IsRefused
                ? Make(PodSecurityReady, "Unknown", "BeingSet", $"Setting the labels of namespace {seen.Namespace}.")
            : Make(
                PodSecurityReady,
                "False",
                seen.Enforce.Length == 0 ? "NoLabel" : "TooStrict",
                $"Agents use the host's network and paths. Run: kubectl label namespace {seen.Namespace} {PodSecurity.Enforce}={PodSecurity.Privileged} --overwrite");

    private static Condition Make(string type, string status, string reason, string message) => new() { Type = type, Status = status, Reason = reason, Message = Cut(message) };

    private static string More(int count) => count > 1 ? $" ({count - 1} more)" : "";

    private static string Cut(string message) => message.Length <= 4096 ? message : message[..4096];
}
