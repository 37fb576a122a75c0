using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Tests.Support;

/// <summary>Builds the objects of a rollout.</summary>
internal static class Statuses
{
    public const string Image = "registry.test/peili-agent:1";
    public const string Paste = "    [plugins.registry] # a line to paste, which is longer than a narrow terminal and must stay whole";
    public const string Plan = $"The path is unset.\n1. Remove the tables.\n2. Add this:\n{Paste}\n3. Restart containerd.";

    public static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);

    public static RegistryMirror RollingMirror(string? degraded = null) => new()
    {
        Metadata = new() { Name = "default", Generation = 1 },
        Status = new()
        {
            ObservedGeneration = 1,
            AgentImage = Image,
            Conditions =
            [
                new() { Type = "Ready", Status = "False", Reason = degraded ?? "RollingOut", Message = "Its cause." },
                new() { Type = "Progressing", Status = "True", Reason = "RollingOut" },
                new() { Type = "Degraded", Status = degraded is null ? "False" : "True", Reason = degraded ?? "AsExpected" },
            ],
        },
    };

    public static NodeMirrorStatus NodeOf(string name, string reason, string message = "Check the firewall.") => new()
    {
        Metadata = new() { Name = name },
        Status = new()
        {
            Mirror = "default",
            Flavor = "unknown",
            Verdict = Verdict.Compatible,
            Agent = new() { Version = "1" },
            Overlay = new() { Alive = 3 },
            Conditions = [new() { Type = "Ready", Status = "False", Reason = reason, Message = message, LastTransitionTime = Now }],
        },
    };

    public static NodeMirrorStatus ReadyNode(string name)
    {
        var node = NodeOf(name, "Mirroring", "The node mirrors images.");
        return node with { Status = node.Status! with { Conditions = [node.Status.Conditions[0] with { Status = "True" }] } };
    }

    public static NodeMirrorStatus NodeWithPlan(string name, Verdict verdict, string plan = Plan, string? otherFault = null)
    {
        var node = otherFault is null ? NodeOf(name, "ConfigPathUnset", plan) : NodeOf(name, otherFault);
        var containerd = new Condition { Type = "ContainerdCompatible", Status = "False", Reason = "ConfigPathUnset", Message = plan };
        return node with { Status = node.Status! with { Verdict = verdict, Conditions = [.. node.Status.Conditions, containerd] } };
    }

    /// <summary>Builds a pod that runs, or that waits for the given reason.</summary>
    public static Pod PodOn(string node, int ageSeconds, string? waiting = null, int restarts = 0)
    {
        var start = Now.AddSeconds(-ageSeconds);
        var container = new ContainerStatus
        {
            RestartCount = restarts,
            State = waiting is null ? new() { Running = new() { StartedAt = start } } : new() { Waiting = new() { Reason = waiting } },
            LastState = waiting == "CrashLoopBackOff" ? new() { Terminated = new() { ExitCode = 1 } } : null,
        };
        return new Pod
        {
            Metadata = new() { Name = $"agent-{node}", CreationTimestamp = start },
            Spec = new() { NodeName = node, Containers = [new() { Image = Image }] },
            Status = new() { ContainerStatuses = [container] },
        };
    }
}
