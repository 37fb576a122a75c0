using System.Text.Json.Serialization;
using k8s.Models;
using Peili.Kubernetes.Models;

namespace Peili.Crds.BuiltIn;

/// <summary>The agents of one RegistryMirror on the nodes of one flavor.</summary>
[KubernetesEntity(Group = "apps", ApiVersion = "v1", Kind = "DaemonSet", PluralName = "daemonsets")]
internal sealed record DaemonSet : ApiObject
{
    /// <summary>The annotation with the peer port of its agents.</summary>
    public const string PeerPort = "peili.dev/peer-port";

    /// <summary>The annotation of a DaemonSet whose agents only inspect, and keep their state in their pods.</summary>
    public const string StateInPod = "peili.dev/state-in-pod";

    public DaemonSetStatus? Status { get; init; }

    /// <summary>The API server raises it with each change of the pod template.</summary>
    [JsonIgnore]
    public string? TemplateGeneration => Metadata.Annotations?.GetValueOrDefault("deprecated.daemonset.template.generation");

    /// <summary>Whether its status is about the newest revision.</summary>
    public bool IsObserved => Status is { } status && status.ObservedGeneration >= Metadata.Generation;

    /// <summary>Whether every pod is there, of the newest revision, and available.</summary>
    public bool IsRolledOut => IsObserved && Status!.UpdatedNumberScheduled >= Status.DesiredNumberScheduled && Status.NumberAvailable >= Status.DesiredNumberScheduled;

    /// <summary>How many nodes should have a pod, and nobody has made one.</summary>
    public int MissingPods => IsObserved ? Math.Max(0, Status!.DesiredNumberScheduled - Status.CurrentNumberScheduled) : 0;

    /// <summary>Returns true if one of its pods was created from the current template.</summary>
    public bool HasTemplateOf(Pod pod) => pod.Metadata.Labels?.GetValueOrDefault("pod-template-generation") == TemplateGeneration;
}
