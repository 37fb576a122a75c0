using System.Text.Json.Serialization;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds.BuiltIn;

/// <summary>A condition of a pod; unlike those of newer kinds it may have no reason.</summary>
internal sealed record PodCondition
{
    public string Type { get; init; } = "";

    public string Status { get; init; } = "";

    public string? Reason { get; init; }

    public string? Message { get; init; }

    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? LastTransitionTime { get; init; }
}
