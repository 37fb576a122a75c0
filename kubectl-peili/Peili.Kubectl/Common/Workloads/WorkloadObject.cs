using System.Text.Json;
using System.Text.Json.Serialization;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>A pod, or an object of any kind that may own pods. <see cref="WorkloadFields"/> fills it in.</summary>
internal sealed record WorkloadObject : ApiObject
{
    /// <summary>The spec of the pod, or of the object's pod template; null if it has none.</summary>
    [JsonIgnore]
    public WorkloadSpec? PodSpec { get; init; }

    /// <summary>The whole pod template; null if it has none, or if its owner's counts.</summary>
    [JsonIgnore]
    public JsonElement? Template { get; init; }

    /// <summary>The position of the template among those of the object.</summary>
    [JsonIgnore]
    public int TemplateIndex { get; init; }

    /// <summary>The same object with each further template, such as those of a leader and its workers.</summary>
    [JsonIgnore]
    public IReadOnlyList<WorkloadObject>? OtherTemplates { get; init; }

    /// <summary>The volumes that a StatefulSet adds to its template.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? Claims { get; init; }

    /// <summary>True if it is not of a kind of Kubernetes itself.</summary>
    [JsonIgnore]
    public bool IsCustom { get; init; }

    [JsonIgnore]
    public bool IsScaledToZero { get; init; }

    /// <summary>True for a pod or a job that has ended.</summary>
    [JsonIgnore]
    public bool IsFinished { get; init; }

    /// <summary>True for a pod that got the images of all its containers, and fails no pull now.</summary>
    [JsonIgnore]
    public bool HasPulled { get; init; }

    /// <summary>The time at which a pod had its images, or an earlier one.</summary>
    [JsonIgnore]
    public DateTimeOffset? PulledAt { get; init; }

    /// <summary>True if its status counts pods of an earlier template.</summary>
    [JsonIgnore]
    public bool HasOldPods { get; init; }

    /// <summary>The number that its owner gave it; 0 for none.</summary>
    [JsonIgnore]
    public long Revision { get; init; }

    /// <summary>The object that manages it; null for none.</summary>
    [JsonIgnore]
    public OwnerReference? Controller => Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller == true);

    [JsonIgnore]
    public bool IsPod => this is { IsCustom: false, Kind: "Pod" };
}
