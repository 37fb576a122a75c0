using System.Collections.ObjectModel;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Nodes;

namespace Peili.Kubectl.Features.Install;

/// <summary>The agents' rollout at one moment.</summary>
/// <param name="Mirrors">All RegistryMirrors.</param>
/// <param name="Nodes">The status of all their nodes.</param>
/// <param name="AgentPods">The agents' pods.</param>
/// <param name="Unreachable">The names of nodes whose kubelet is down. Nothing waits for them.</param>
internal sealed record Rollout(
    IReadOnlyList<RegistryMirror> Mirrors,
    IReadOnlyList<NodeMirrorStatus> Nodes,
    IReadOnlyList<Pod> AgentPods,
    IReadOnlySet<string> Unreachable)
{
    /// <summary>kubelet's reasons for the agents' pods that it cannot create, by the pod's name.</summary>
    public IReadOnlyDictionary<string, string> StartFailures { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The nodes that could mirror and do not. In the mode Inspect: those that need a change first.</summary>
    public IEnumerable<NodeMirrorStatus> WrongNodes => Nodes.Where(node => node.Status?.Verdict != Verdict.Unsupported && !IsGood(node));

    /// <summary>The other faults of nodes that <c>status</c> reports. They do not fail an installation.</summary>
    public IEnumerable<Problem> SideFaults => SideProblems.FindFaults(Mirrors, Nodes);

    /// <summary>The operator never restarts the only control plane, so a node that waits for that is no failure.</summary>
    public bool IsSuccess => (Nodes.Any(IsGood) || WrongNodes.Any()) && WrongNodes.All(NodeRow.AwaitsRestart);

    public IEnumerable<RegistryMirror> ActiveMirrors =>
        Mirrors.Where(mirror => mirror.Metadata.DeletionTimestamp is null && MirrorState.MayChange(mirror));

    /// <summary>Describes what is still to come; null if the verdicts are final.</summary>
    /// <param name="image">The operator's default image of agents.</param>
    /// <param name="version">The version of that image.</param>
    public string? FindPending(string image, string version)
    {
        if (FindUnobserved(image) is { } unseen)
        {
            return $"the operator to reconcile the RegistryMirror {unseen.Key}";
        }

        var pending = FindPendingNodes(version);
        if (pending.Count > 0)
        {
            return $"the agents of {pending.Count} of {Nodes.Count} nodes, such as {pending[0].Key}";
        }

        return ActiveMirrors.FirstOrDefault(mirror => !HasReachedNodes(mirror)) is { } rolling ? $"the RegistryMirror {rolling.Key}" : null;
    }

    /// <summary>Returns a RegistryMirror whose status is about an earlier spec or image; null if there is none.</summary>
    public RegistryMirror? FindUnobserved(string image) => ActiveMirrors.FirstOrDefault(mirror => !IsObserved(mirror, image));

    /// <summary>Returns the nodes whose verdicts are not final.</summary>
    public List<NodeMirrorStatus> FindPendingNodes(string version)
    {
        var active = ActiveMirrors.ToDictionary(mirror => mirror.Key.Name);
        var pods = AgentPods.ToLookup(pod => pod.Spec?.NodeName);
        return
        [
            .. Nodes.Where(node => !Unreachable.Contains(node.Key.Name) && active.ContainsKey(node.Status?.Mirror ?? ""))
                .Where(node => !IsSettled(node, active[node.Status!.Mirror], pods[node.Key.Name], version)),
        ];
    }

    /// <summary>In the mode Inspect, a node has its verdict before its agent has peers. Describes such a node; null for none.</summary>
    public string? FindConnecting(DateTimeOffset now)
    {
        var startup = new AgentStartup(Mirrors, AgentPods, now);
        var connecting = Nodes.FirstOrDefault(node => !Unreachable.Contains(node.Key.Name) && IsGood(node)
            && startup.IsStarting(node) && startup.IsWaiting(node));
        return connecting is null ? null : $"the agent of {connecting.Key} to connect";
    }

    /// <summary>Describes a running agent that is cut off from its peers or from the operator; null if there is none.</summary>
    public string? FindIsolatedAgent()
    {
        var running = AgentPods.Where(pod => pod.HasRun).Select(pod => pod.Spec?.NodeName).ToHashSet(StringComparer.Ordinal);
        running.ExceptWith(Unreachable);

        // The first agent of a rollout has no peers yet.
        string[] types = running.Count > 1 ? ["PeersReachable", "AgentReachable"] : ["AgentReachable"];
        foreach (var node in Nodes.Where(node => running.Contains(node.Key.Name)))
        {
            var failed = node.Status?.Conditions
                .FirstOrDefault(condition => condition.Status == "False" && types.Contains(condition.Type, StringComparer.Ordinal));
            if (failed is not null)
            {
                return $"{node.Key.Name}: {failed.Message}";
            }
        }

        return null;
    }

    private static bool IsObserved(RegistryMirror mirror, string image) =>
        mirror.Status is { } status && status.ObservedGeneration == mirror.Metadata.Generation
        && (mirror.Spec.Agent.Image.Length > 0 || status.AgentImage == image);

    /// <summary>Nodes get their status one by one, so their list alone may be incomplete.</summary>
    private static bool HasReachedNodes(RegistryMirror mirror) =>
        mirror.Status!.Conditions.Any(
            one => one is { Type: "Ready", Status: "True" }
                or { Type: "Ready", Reason: nameof(Verdict.Unsupported) or nameof(Verdict.NeedsConfiguration) });

    private bool IsSettled(NodeMirrorStatus node, RegistryMirror mirror, IEnumerable<Pod> pods, string version)
    {
        if (node.Status!.Verdict == Verdict.Unsupported)
        {
            return true;
        }

        // The status may still be that of the pod's predecessor. Admission may have rewritten the registry, so only the end is compared.
        var name = Path.GetFileName(mirror.Status!.AgentImage);
        var isCurrent = pods.Any(pod => pod is { Metadata.DeletionTimestamp: null, HasRun: true, Spec.Containers: [var agent, ..] }
            && agent.Image?.Contains(name, StringComparison.Ordinal) == true);
        var reportsVersion = mirror.Spec.Agent.Image.Length > 0 || node.Status.Agent?.Version.Split('+')[0] == version;
        return isCurrent && reportsVersion && (IsGood(node) || node.Status.Verdict == Verdict.NeedsConfiguration);
    }

    private bool IsGood(NodeMirrorStatus node) =>
        Mirrors.Any(mirror => mirror.Key.Name == node.Status?.Mirror && mirror.Spec.Mode == MirrorMode.Inspect)
            ? node.Status!.Verdict == Verdict.Compatible && !NodeRow.IsReady(node)
            : NodeRow.IsReady(node);
}
