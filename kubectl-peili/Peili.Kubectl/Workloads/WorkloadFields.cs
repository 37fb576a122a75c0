using System.Globalization;
using System.Text.Json;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Workloads;

/// <summary>Reads the fields that count from an object of any kind, and drops the rest: a large cluster has 150,000 pods.</summary>
internal static class WorkloadFields
{
    private const int MaxTemplateDepth = 5;

    /// <param name="item">The object as it was read.</param>
    /// <param name="apiVersion">Its group and version, which the items of a list may lack.</param>
    /// <param name="kind">Its kind.</param>
    public static WorkloadObject Read(WorkloadObject item, string apiVersion, string kind)
    {
        var spec = item.Field("spec");
        var status = item.Field("status");
        var isCustom = !WorkloadKinds.IsBuiltIn(apiVersion, kind);
        var template = isCustom || kind != "Pod" ? FindTemplate(spec, MaxTemplateDepth) : null;
        var podSpec = ReadPodSpec(isCustom || kind != "Pod" ? template?.Field("spec") : spec);
        var isManaged = item.Controller is { } owner && WorkloadKinds.IsBuiltIn(owner.ApiVersion, owner.Kind);

        // An operator completes a template that lacks images, so it says nothing about the pods.
        var isUsable = podSpec is { Containers: [_, ..] containers } && containers.All(container => container?.Image?.Length > 0);
        return new WorkloadObject
        {
            ApiVersion = apiVersion,
            Kind = kind,
            Metadata = item.Metadata with { Labels = null, Annotations = null, Unknown = null },
            PodSpec = isUsable ? podSpec : null,
            Template = isUsable && !isManaged ? template?.Clone() : null,
            Claims = [.. spec.Items("volumeClaimTemplates").Select(claim => claim.Field("metadata").Text("name")).OfType<string>()],
            IsCustom = isCustom,
            IsScaledToZero = NumberOf(spec, "replicas") == 0,
            IsFinished = IsFinished(status, kind),
            HasOldPods = !isCustom && HasOldPods(status, kind),
            Revision = RevisionOf(item),
        };
    }

    private static long? NumberOf(JsonElement element, string name) =>
        element.Field(name) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out var number) ? number : null;

    /// <summary>Finds a field such as <c>template</c> or <c>podTemplate</c> that has containers, also below other fields.</summary>
    private static JsonElement? FindTemplate(JsonElement element, int depth)
    {
        if (depth == 0 || element.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        foreach (var field in element.EnumerateObject())
        {
            var isTemplate = field.Name.EndsWith("template", StringComparison.OrdinalIgnoreCase)
                && field.Value.Field("spec").Field("containers").ValueKind == JsonValueKind.Array;
            if ((isTemplate ? field.Value : FindTemplate(field.Value, depth - 1)) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static WorkloadSpec? ReadPodSpec(JsonElement? element)
    {
        try
        {
            return element is { ValueKind: JsonValueKind.Object } json && json.Deserialize(WorkloadJson.Default.WorkloadSpec) is { } spec
                ? spec with { Volumes = spec.Volumes?.Where(volume => volume?.Image is not null).ToArray() }
                : null;
        }
        catch (JsonException)
        {
            // A custom resource may use the same names for other types. Then it has no pod template.
            return null;
        }
    }

    /// <summary>Other kinds than jobs use these conditions for states that pass.</summary>
    private static bool IsFinished(JsonElement status, string kind) => kind == "Pod"
        ? status.Text("phase") is "Succeeded" or "Failed"
        : kind.EndsWith("Job", StringComparison.Ordinal) && status.Items("conditions").Any(condition =>
            condition.Text("type") is "Complete" or "Succeeded" or "Failed" && condition.Text("status") == "True");

    private static bool HasOldPods(JsonElement status, string kind) => kind switch
    {
        "Deployment" or "StatefulSet" => (NumberOf(status, "updatedReplicas") ?? 0) < NumberOf(status, "replicas"),
        "DaemonSet" => (NumberOf(status, "updatedNumberScheduled") ?? 0) < NumberOf(status, "currentNumberScheduled"),
        _ => false,
    };

    private static long RevisionOf(WorkloadObject item)
    {
        var text = item.Metadata.Annotations?.FirstOrDefault(entry => entry.Key.EndsWith("/revision", StringComparison.Ordinal)).Value;
        return long.TryParse(text, CultureInfo.InvariantCulture, out var revision) ? revision : 0;
    }
}
