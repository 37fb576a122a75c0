using System.Text.Json;
using System.Text.Json.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The RegistryMirrors of one revision of a Helm release.</summary>
/// <param name="Namespace">The release's namespace.</param>
/// <param name="Release">The release's name.</param>
/// <param name="Specs">A map from name to spec.</param>
/// <param name="Metadata">The labels and annotations of each RegistryMirror; null for none.</param>
internal sealed record HelmValues(string Namespace, string Release, JsonElement Specs, JsonElement? Metadata)
{
    public IEnumerable<string> Names => Specs.EnumerateObject().Select(entry => entry.Name);

    public bool Contains(string name) => Specs.TryGetProperty(name, out _);

    /// <summary>Returns the metadata and the spec of a RegistryMirror, as Helm would write them.</summary>
    public JsonObject Render(string name)
    {
        // The annotation keeps the chart's exact text, or Flux would report drift.
        var value = Specs.GetProperty(name);
        var spec = value.ValueKind == JsonValueKind.Null ? "{}" : value.GetRawText();
        var metadata = new JsonObject
        {
            ["name"] = name,
            ["labels"] = new JsonObject { ["app.kubernetes.io/managed-by"] = "Helm" },
            ["annotations"] = new JsonObject
            {
                [HelmMirror.ReleaseName] = Release,
                [HelmMirror.ReleaseNamespace] = Namespace,
                [HelmMirror.Values] = spec,
            },
        };
        var common = JsonNode.Parse(Metadata?.GetRawText() ?? "{}")!.AsObject();
        FieldTree.Merge(common, metadata);
        return new JsonObject { ["metadata"] = common, ["spec"] = JsonNode.Parse(spec) };
    }
}
