using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Reads and edits the traces of who wrote <c>privateImages: Serve</c>. A server-side apply owns only the fields that it names. Every
/// other write also owns the defaults that it causes, and the creator of an object owns all of them.
/// </summary>
internal sealed class ServeOwners(RegistryMirror mirror)
{
    private const string Field = "f:privateImages";

    /// <summary>Stands for the spec itself, which only the manager that created it owns.</summary>
    private const string Itself = ".";

    private static readonly string[] s_manifests = [$"f:{ObjectMeta.LastApplied}", $"f:{HelmMirror.Values}"];

    private readonly JsonObject[] _entries = [.. mirror.Metadata.ManagedFields().Select(entry => JsonObject.Create(entry)!)];

    /// <summary>True until <see cref="ReleaseCreation"/> is stored.</summary>
    public bool HasCreator => _entries.Any(IsCreator);

    /// <summary>True if the field dates from the object's creation, where a choice looks like a default.</summary>
    public bool IsFromCreation => _entries.Any(entry => IsCreator(entry) && OwnsField(entry));

    /// <summary>True if a manifest or Helm's values name Serve, or a later write has set it.</summary>
    public bool ShowsChoice =>
        NamesServe(ReadAnnotation(ObjectMeta.LastApplied).Field("spec"))
        || NamesServe(ReadAnnotation(HelmMirror.Values))
        || _entries.Where(OwnsField).Any(entry => IsApply(entry) || IsPatch(entry));

    /// <summary>Makes each later write of the creator count as a patch. Unlike an annotation, this mark survives a replace.</summary>
    /// <param name="isChosen">True if the creator's Serve is to count as a patch too.</param>
    /// <returns>The new <c>managedFields</c>.</returns>
    public JsonArray ReleaseCreation(bool isChosen)
    {
        foreach (var creator in _entries.Where(IsCreator))
        {
            if (isChosen && !ShowsChoice)
            {
                // A copy of another RegistryMirror has the manifest of the original.
                Array.ForEach(s_manifests, key => AnnotationsOf(creator)?.Remove(key));
            }
            else if (!isChosen && mirror.Spec.PrivateImages == PrivateImages.Serve)
            {
                SpecOf(creator)?.Remove(Field);
            }

            SpecOf(creator)?.Remove(Itself);
        }

        return [.. _entries.Select(entry => entry.DeepClone())];
    }

    private static bool IsApply(JsonObject entry) => (string?)entry["operation"] == "Apply";

    private static bool IsCreator(JsonObject entry) => !IsApply(entry) && SpecOf(entry)?.ContainsKey(Itself) == true;

    /// <summary>A manager that stores its manifest shows its choice there. So do the chart's Jobs.</summary>
    private static bool IsPatch(JsonObject entry) => !IsCreator(entry) && !StoresManifest(entry) && !IsJob(entry);

    /// <summary>The API server names a Job's manager after its user agent.</summary>
    private static bool IsJob(JsonObject entry) => ((string?)entry["manager"])?.Split(' ')[0] == "peili";

    private static bool StoresManifest(JsonObject entry) => AnnotationsOf(entry) is { } owned && s_manifests.Any(owned.ContainsKey);

    private static bool OwnsField(JsonObject entry) => SpecOf(entry)?.ContainsKey(Field) == true;

    private static JsonObject? SpecOf(JsonObject entry) => entry["fieldsV1"]?["f:spec"]?.AsObject();

    private static JsonObject? AnnotationsOf(JsonObject entry) => entry["fieldsV1"]?["f:metadata"]?["f:annotations"]?.AsObject();

    private static bool NamesServe(JsonElement spec) => spec.Text("privateImages") == nameof(PrivateImages.Serve);

    private JsonElement ReadAnnotation(string key)
    {
        try
        {
            return JsonElement.Parse(mirror.Metadata.Annotations?.GetValueOrDefault(key) ?? "{}");
        }
        catch (JsonException)
        {
            // Anybody can edit an annotation. A damaged one shows no choice, so the safe value wins.
            return default;
        }
    }
}
