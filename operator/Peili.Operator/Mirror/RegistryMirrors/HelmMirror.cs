using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>A RegistryMirror as JSON, with the edits that the Helm chart's Jobs make to it.</summary>
internal sealed class HelmMirror(JsonObject json)
{
    public const string ReleaseName = "meta.helm.sh/release-name";
    public const string ReleaseNamespace = "meta.helm.sh/release-namespace";

    /// <summary>The part of the spec that the values name, as JSON.</summary>
    public const string Values = "peili.dev/helm-values";

    /// <summary>The fields that earlier values named. While this annotation exists, each upgrade runs the Jobs.</summary>
    private const string FormerValues = "peili.dev/helm-former-values";

    /// <summary>Charts before 0.7.0 created the RegistryMirrors of their first revision as hooks.</summary>
    private const string Hook = "helm.sh/hook";

    private const string Policy = "helm.sh/resource-policy";

    /// <summary>Only on what somebody applied with kubectl: a copy of one of ours, or one that is not Helm's alone any more.</summary>
    private const string AppliedByHand = ObjectMeta.LastApplied;

    /// <summary>The fields that limit which nodes change, and which images they share with whom.</summary>
    private static readonly string[] s_scopeFields =
    [
        "mode", "nodeSelector", "nodeSelectorExpressions", "priority", "tolerations",
        "registries", "filters", "privateImages", "upstreamFallback",
    ];

    /// <summary>The fields that nodes need to reach a registry through a mirror.</summary>
    private static readonly string[] s_sourceFields = ["additionalMirrors", "existingHosts"];

    public JsonObject Json => json;

    public string Name => (string)json["metadata"]!["name"]!;

    /// <summary>True if the Job deletes it when it leaves the values, because Helm does not.</summary>
    public bool IsDeletedByJob =>
        (Annotations.ContainsKey(Hook) || Annotations.ContainsKey(Policy)) && !Annotations.ContainsKey(AppliedByHand);

    private JsonObject Annotations => json["metadata"]!["annotations"]?.AsObject() ?? [];

    private bool IsReady => json["status"]?["conditions"]?.AsArray()
        .Any(condition => (string?)condition?["type"] == "Ready" && (string?)condition?["status"] == "True") == true;

    public bool BelongsTo(HelmValues values) =>
        (string?)Annotations[ReleaseName] == values.Release && (string?)Annotations[ReleaseNamespace] == values.Namespace;

    /// <summary>Saves the former values before Helm overwrites them, and prevents conflicts. The spec stays as it is.</summary>
    public void PrepareUpgrade(JsonObject wanted)
    {
        var former = FindFormerFields();
        Annotations[FormerValues] = former.ToJsonString();
        HelmFieldOwners.YieldToHelm(json, wanted);

        // Whoever removes a field owns the default that replaces it, and each later upgrade would need the Jobs.
        HelmFieldOwners.YieldToHelm(json, new JsonObject { ["spec"] = former });
    }

    /// <summary>
    /// Removes the fields that only former values named from a RegistryMirror that is not ready, because Helm may wait for it, and sets
    /// none. The upgrade can still fail, and a RegistryMirror between two selectors would take every node. So the scope stays, unless
    /// Helm has nothing more to set.
    /// </summary>
    public void RemoveFormerFields(JsonObject wanted)
    {
        if (IsReady)
        {
            return;
        }

        var spec = json["spec"]?.AsObject() ?? [];
        var wantedSpec = wanted["spec"]!.AsObject();
        var former = FindFormerFields();
        FieldTree.Remove(former, wantedSpec);

        var upgraded = spec.DeepClone().AsObject();
        FieldTree.Merge(upgraded, wantedSpec);
        if (!JsonNode.DeepEquals(upgraded, spec))
        {
            Array.ForEach(s_scopeFields, name => former.Remove(name));

            // Without the registry, the mirrors are the only source of new images.
            if ((bool?)spec["upstreamFallback"] == false)
            {
                Array.ForEach(s_sourceFields, name => former.Remove(name));
            }
        }

        FieldTree.Remove(spec, former);
    }

    /// <summary>Sets the fields that the values name, removes those that only former values named, and keeps all others.</summary>
    public void Update(JsonObject wanted)
    {
        FieldTree.Remove(json, new JsonObject { ["spec"] = FindFormerFields() });
        FieldTree.Merge(json, wanted);
        Annotations.Remove(FormerValues);
        if (Annotations.Remove(Hook))
        {
            Annotations[Policy] = "keep";
        }
    }

    /// <summary>Marks it as missing from the revision's manifest: a rollback must keep it, and the next upgrade must adopt it.</summary>
    public void MarkForAdoption()
    {
        Annotations[Policy] = "keep";
        Annotations[FormerValues] = "{}";
    }

    private JsonObject FindFormerFields()
    {
        var fields = ReadAnnotation(FormerValues);
        FieldTree.Merge(fields, ReadAnnotation(Values));
        if (Annotations.ContainsKey(Hook))
        {
            FieldTree.Merge(fields, HelmFieldOwners.FindHelmFields(json));
        }

        return fields;
    }

    private JsonObject ReadAnnotation(string key)
    {
        var problem = $"the annotation {key} is not a JSON object. Remove it with: kubectl annotate registrymirror {Name} {key}-";
        try
        {
            return JsonNode.Parse((string?)Annotations[key] ?? "{}") as JsonObject ?? throw new IOException(problem);
        }
        catch (JsonException exception)
        {
            throw new IOException(problem, exception);
        }
    }
}
