using System.Text.Json.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Reads and edits <c>metadata.managedFields</c> of an object of a Helm release.</summary>
internal static class HelmFieldOwners
{
    private const string FieldPrefix = "f:";

    /// <summary>Returns the fields of the spec that only Helm has written. With Helm 3, they include untouched defaults.</summary>
    public static JsonObject FindHelmFields(JsonObject resource)
    {
        var isHelm = EntriesOf(resource).ToLookup(IsHelm, entry => entry["fieldsV1"]);
        return FindExclusive(resource, [.. isHelm[true]], [.. isHelm[false]])["spec"]?.AsObject() ?? [];
    }

    /// <summary>Takes fields from their other managers, so that Helm's server-side apply can change them without a conflict.</summary>
    public static void YieldToHelm(JsonObject resource, JsonObject fields)
    {
        foreach (var entry in EntriesOf(resource))
        {
            var isHelmsApply = IsHelm(entry) && (string?)entry["operation"] == "Apply";
            if (!isHelmsApply && entry["fieldsV1"] is JsonObject owned)
            {
                FieldTree.Remove(owned, fields, FieldPrefix);
            }
        }
    }

    private static IEnumerable<JsonObject> EntriesOf(JsonObject resource) =>
        resource["metadata"]!["managedFields"]?.AsArray().OfType<JsonObject>() ?? [];

    /// <summary>Programs that embed Helm, such as Flux, use their own names as manager. All of them write this annotation.</summary>
    private static bool IsHelm(JsonObject entry) =>
        entry["fieldsV1"]?["f:metadata"]?["f:annotations"]?[FieldPrefix + HelmMirror.ReleaseName] is not null;

    private static JsonObject FindExclusive(JsonObject section, List<JsonNode?> ofHelm, List<JsonNode?> ofOthers)
    {
        var fields = new JsonObject();
        foreach (var (name, value) in section)
        {
            var helm = ChildrenOf(ofHelm, name);
            var others = ChildrenOf(ofOthers, name);
            if (value is JsonObject children)
            {
                fields[name] = FindExclusive(children, helm, others);
            }
            else if (helm.Count > 0 && others.Count == 0)
            {
                fields[name] = value?.DeepClone();
            }
        }

        return fields;
    }

    private static List<JsonNode?> ChildrenOf(List<JsonNode?> owned, string name) =>
        [.. owned.Select(fields => fields?[FieldPrefix + name]).Where(child => child is not null)];
}
