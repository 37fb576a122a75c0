using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>What a NodeMirrorStatus says, in words.</summary>
internal static class NodeRow
{
    /// <summary>The reason of PeersReachable for a node that stays ready, but cannot reach some of the others.</summary>
    public const string SomePeersUnreachable = nameof(SomePeersUnreachable);

    public const string NotReadyInKubernetes = "Kubernetes also reports the node as not ready.";

    private const string Ready = "Ready";

    /// <summary>Whether the node mirrors.</summary>
    public static bool IsReady(NodeMirrorStatus node) => ReadyOf(node)?.Status == "True";

    /// <summary>Returns true if the node is repaired, and mirrors after a restart that the operator leaves to the administrator.</summary>
    public static bool AwaitsRestart(NodeMirrorStatus node) => ReadyOf(node)?.Reason == "RestartPending";

    /// <summary>Why it does, or does not; null before the operator has looked.</summary>
    public static Condition? ReadyOf(NodeMirrorStatus node) => node.Status?.Conditions.FirstOrDefault(condition => condition.Type == Ready);

    /// <summary>Returns true if the agent does not respond, so that the status has only its last report.</summary>
    public static bool IsAgentSilent(NodeMirrorStatus node) =>
        node.Status?.Conditions.Any(condition => condition is { Type: "AgentReachable", Status: "False" }) == true;

    /// <summary>Returns the condition that names the peers which the node cannot reach; null if there are none.</summary>
    public static Condition? FindUnreachablePeers(NodeMirrorStatus node) =>
        node.Status?.Conditions.FirstOrDefault(condition => condition.Reason == SomePeersUnreachable);

    /// <summary>Returns the warning that UDP is blocked to more peers than TCP replaces it for; null if there is none.</summary>
    public static Condition? FindTcpLimit(NodeMirrorStatus node) =>
        node.Status?.Conditions.FirstOrDefault(condition => condition.Reason == "TcpLimitReached");

    /// <summary>Returns true if the node is healthy, and only the mode Inspect keeps it from mirroring.</summary>
    public static bool IsInspected(NodeMirrorStatus node) =>
        node.Status?.Verdict == Verdict.Compatible && ReadyOf(node)?.Reason == "HostsNotWritten";

    /// <summary>Returns the fault of the node's containerd with all steps; null if there is none, or no agent confirms it.</summary>
    public static string? PlanOf(NodeMirrorStatus node)
    {
        var failed = (node.Status?.Conditions ?? []).Where(condition => condition.Status == "False").ToList();
        return failed.Exists(condition => condition.Type == "AgentReachable")
            ? null
            : failed.Find(condition => condition is { Type: "ContainerdCompatible", Reason: not "RestartPending" })?.Message;
    }

    /// <summary>Returns the plan, or the steps for a containerd that does not respond, which may also just be restarting.</summary>
    public static string? StepsOf(NodeMirrorStatus node)
    {
        var message = node.Status?.Conditions.FirstOrDefault(condition => condition.Type == "ContainerdCompatible")?.Message ?? "";
        return ReadyOf(node)?.Reason == "AgentNotReady" && message.Contains('\n', StringComparison.Ordinal) ? message : PlanOf(node);
    }

    /// <summary>Returns the message of Ready, followed by the plan if Ready reports another fault.</summary>
    public static string Explain(NodeMirrorStatus node)
    {
        var message = ReadyOf(node)?.Message ?? "";
        return StepsOf(node) is { } plan && plan != message ? $"{message}\n{plan}" : message;
    }

    /// <summary>Returns a dash for a value that the operator has not reported yet.</summary>
    public static string OrDash(string text) => text.Length > 0 ? text : "-";

    /// <summary>Returns a sentence on the flavor <c>unknown</c>, which reads like a fault; nothing if it is not among these.</summary>
    public static IEnumerable<string> ExplainFlavors(IEnumerable<string?> flavors) =>
        flavors.Contains(Flavors.FlavorCatalog.UnknownName) ? ["The flavor unknown means plain containerd, and is not a fault."] : [];

    public static Cell VerdictOf(Verdict verdict) => new(verdict.ToString(), verdict switch
    {
        Verdict.Compatible => Tint.Green,
        Verdict.NeedsConfiguration => Tint.Yellow,
        Verdict.Unsupported => Tint.Red,
        _ => Tint.Yellow,
    });

    /// <summary>A condition's status, whose good value is True.</summary>
    public static Cell StatusOf(Condition? condition) => new(condition?.Status ?? "Unknown", condition?.Status switch
    {
        "True" => Tint.Green,
        "False" => Tint.Red,
        _ => Tint.Yellow,
    });
}
