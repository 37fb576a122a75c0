using System.Globalization;
using System.Text.Json;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>Reads the fields that count from an object of any kind, and drops the rest: a large cluster has 150,000 pods.</summary>
internal static class WorkloadFields
{
    private const int MaxTemplateDepth = 7;

    /// <param name="item">The object as it was read.</param>
    /// <param name="apiVersion">Its group and version, which the items of a list may lack.</param>
    /// <param name="kind">Its kind.</param>
    public static WorkloadObject Read(WorkloadObject item, string apiVersion, string kind)
    {
        var spec = item.Field("spec");
        var status = item.Field("status");
        var isCustom = !WorkloadKinds.IsBuiltIn(apiVersion, kind);
        var isManaged = item.Controller is { } owner && WorkloadKinds.IsBuiltIn(owner.ApiVersion, owner.Kind);
        var read = new WorkloadObject
        {
            ApiVersion = apiVersion,
            Kind = kind,
            Metadata = item.Metadata with { Labels = null, Annotations = null, Unknown = null },
            Claims = [.. spec.Items("volumeClaimTemplates").Select(claim => claim.Field("metadata").Text("name")).OfType<string>()],
            IsCustom = isCustom,
            IsScaledToZero = NumberOf(spec, "replicas") == 0,
            IsFinished = IsFinished(status, kind),
            HasOldPods = !isCustom && HasOldPods(status, kind),
            Revision = RevisionOf(item),
        };
        if (read.IsPod)
        {
            var pulledAt = ListFirstStarts(status).Append(item.Metadata.CreationTimestamp).Max();
            return read with { PodSpec = ReadPodSpec(spec), HasPulled = HasPulled(status), PulledAt = pulledAt };
        }

        var variants = FindTemplates(spec, MaxTemplateDepth)
            .Select((template, index) => read with
            {
                PodSpec = ReadPodSpec(template.Field("spec")),
                Template = isManaged ? null : template.Clone(),
                TemplateIndex = index,
            })
            .Where(variant => variant.PodSpec is not null).ToArray();
        return variants is [var first, .. var others] ? first with { OtherTemplates = others } : read;
    }

    private static bool HasPulled(JsonElement status)
    {
        var containers = status.Items("initContainerStatuses").Concat(status.Items("containerStatuses")).ToList();
        return containers.Count > 0 && containers.TrueForAll(container => container.Text("imageID") is not null
            && container.Field("state").Field("waiting").Text("reason") is not ("ErrImagePull" or "ImagePullBackOff"));
    }

    /// <summary>A restart of a container needs no pull, so it does not count.</summary>
    private static IEnumerable<DateTimeOffset?> ListFirstStarts(JsonElement status) =>
        from container in status.Items("containerStatuses")
        where NumberOf(container, "restartCount") is null or 0
        let state = container.Field("state")
        select TimeOf(state.Field("running"), "startedAt") ?? TimeOf(state.Field("terminated"), "startedAt");

    private static DateTimeOffset? TimeOf(JsonElement element, string name) =>
        element.Field(name) is { ValueKind: JsonValueKind.String } value && value.TryGetDateTimeOffset(out var time) ? time : null;

    private static long? NumberOf(JsonElement element, string name) =>
        element.Field(name) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out var number) ? number : null;

    /// <summary>Finds the fields such as <c>template</c> or <c>podTemplate</c> that have containers, also in lists and objects.</summary>
    private static IEnumerable<JsonElement> FindTemplates(JsonElement element, int depth) => element.ValueKind switch
    {
        _ when depth == 0 => [],
        JsonValueKind.Array => element.EnumerateArray().SelectMany(entry => FindTemplates(entry, depth - 1)),
        JsonValueKind.Object =>
            element.EnumerateObject().SelectMany(field => IsTemplate(field) ? [field.Value] : FindTemplates(field.Value, depth - 1)),
        _ => [],
    };

    private static bool IsTemplate(JsonProperty field) => field.Name.EndsWith("template", StringComparison.OrdinalIgnoreCase)
        && field.Value.Field("spec").Field("containers").ValueKind == JsonValueKind.Array;

    /// <summary>Returns null if an image is missing: an operator completes such a template, so it says nothing about the pods.</summary>
    private static WorkloadSpec? ReadPodSpec(JsonElement element)
    {
        try
        {
            var spec = element.ValueKind == JsonValueKind.Object ? element.Deserialize(WorkloadJson.Default.WorkloadSpec) : null;
            return spec is { Containers: [_, ..] containers } && containers.All(container => container?.Image?.Length > 0)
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
