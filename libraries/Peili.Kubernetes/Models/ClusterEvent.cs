using System.Text.Json.Serialization;
using k8s.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Models;

/// <summary>What happened to an object, for a person.</summary>
[KubernetesEntity(Group = "events.k8s.io", ApiVersion = "v1", Kind = "Event", PluralName = "events")]
public sealed record ClusterEvent : ApiObject
{
    /// <summary>The kind.</summary>
    public static ResourceKind<ClusterEvent> ResourceKind { get; } = ResourceKinds.Of(ModelJson.Default.ClusterEvent);

    /// <summary>When it was first seen.</summary>
    [JsonConverter(typeof(MicroTimeConverter))]
    public DateTimeOffset? EventTime { get; init; }

    /// <summary>Which program saw it.</summary>
    public string? ReportingController { get; init; }

    /// <summary>Which process of it.</summary>
    public string? ReportingInstance { get; init; }

    /// <summary>What was done, as in <c>Reconcile</c>.</summary>
    public string? Action { get; init; }

    /// <summary>Why, for a program: one word in CamelCase.</summary>
    public string? Reason { get; init; }

    /// <summary>What it happened to.</summary>
    public V1ObjectReference? Regarding { get; init; }

    /// <summary>What happened, for a person.</summary>
    public string? Note { get; init; }

    /// <summary><c>Normal</c> or <c>Warning</c>.</summary>
    public string? Type { get; init; }

    /// <summary>How often it was seen again; null for an event seen once.</summary>
    public EventSeries? Series { get; init; }
}
