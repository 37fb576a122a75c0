using System.Text.RegularExpressions;
using Peili.Docs.Tests.Reference;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>The classes from which docs/reference/reasons.md is made declare exactly the reasons that the operator reports.</summary>
public sealed partial class ReasonTests
{
    private static readonly string[] s_classes =
    [
        "Common.MirrorReasons", "Common.NodeReasons", "Common.EventReasons",
        "Features.ImageSets.ImageSetReasons", "Features.LoadedImages.LoadedImageReasons",
    ];

    /// <summary>The operator's literals in CamelCase that are no reasons of its own.</summary>
    private static readonly string[] s_otherWords =
    [
        // Types and values of conditions, and actions of events
        "Ready", "Stalled", "Progressing", "Degraded", "Conflicted", "PodSecurityReady", "UpstreamAvailable", "AgentReachable",
        "PeersReachable", "ContainerdCompatible", "LayersKept", "True", "False", "Unknown",
        "Pull", "Reconcile", "Deliver", "Release", "Remediate", "RemoveStartupTaint", "Rotate", "Drain", "Store",

        // An operation in managedFields, and an effect of taints
        "Apply", "PreferNoSchedule",

        // A reason of the agent that the operator reads, and names of operating systems
        "HostsNotWritten", "AlmaLinux", "Bottlerocket", "CentOS", "Fedora",

        // Kinds and values of Kubernetes
        "ConfigMap", "DaemonSet", "Event", "Namespace", "Node", "NodeMirrorStatus", "Pod", "Secret", "Service", "ServiceAccount",
        "PodDisruptionBudget", "CustomResourceDefinition",
        "Job", "ReplicaSet", "StatefulSet", "OutOf",
        "Always", "IfNotPresent", "Never", "InternalIP", "ExternalIP", "Opaque", "Helm", "ToBeDeletedByClusterAutoscaler",

        // States and reasons of pods
        "Pending", "Succeeded", "Failed", "PodScheduled", "Unschedulable", "FailedCreate", "ContainerCreating", "PodInitializing",
        "ContainerStatusUnknown", "DeadlineExceeded", "CreateContainerConfigError", "CreateContainerError", "RunContainerError",
        "CrashLoopBackOff", "ErrImageNeverPull", "StartError", "ContainerCannotRun", "Terminated", "NodeShutdown", "FailedMount",

        // Words of agents, messages and headers
        "Alive", "Suspect", "Mirrored", "Timeout", "Authorization", "By",
    ];

    [Fact]
    public void Every_literal_that_may_be_a_reason_is_declared_with_a_text()
    {
        var declared = ReadDeclared().Select(reason => reason.Name);
        var literals = Literal().Matches(ReadOperatorCode()).Select(match => match.Groups["word"].Value);

        literals.Except([.. declared, .. s_otherWords], StringComparer.Ordinal).ShouldBeEmpty(
            $"declare a reason in one of the operator's *Reasons.cs; add any other word to {nameof(ReasonTests)}");
    }

    [Fact]
    public void Every_declared_reason_is_used()
    {
        var code = ReadOperatorCode();

        ReadDeclared()
            .Where(reason => !code.Contains($"{reason.Class}.{reason.Name}", StringComparison.Ordinal))
            .Where(reason => !code.Contains($"\"{reason.Name}\"", StringComparison.Ordinal))
            .Where(reason => !code.Contains($"nameof(Verdict.{reason.Name})", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    private static IEnumerable<(string Class, string Name)> ReadDeclared()
    {
        var assembly = BuiltAssembly.Of("Peili.Operator", "peili-operator");
        return s_classes.SelectMany(type =>
            assembly.ReadNames($"Peili.Operator.{type}").Select(reason => (type.Split('.')[^1], reason.Name)));
    }

    private static string ReadOperatorCode() => string.Join(
        '\n',
        Directory.EnumerateFiles(Checkout.PathOf("operator", "Peili.Operator"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));

    [GeneratedRegex("\"(?<word>[A-Z][a-z][A-Za-z]*)\"", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Literal();
}
