using System.Text.Json;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Reads the CRD of RegistryMirrors.</summary>
internal sealed class MirrorDefinition(ApiClient client)
{
    private static readonly ResourceKind<ApiObject> s_kind =
        ResourceKinds.Any("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition", isNamespaced: false);

    private static readonly NamespacedName s_key = new(null, $"{CrdKinds.RegistryMirror.Plural}.{CrdKinds.Group}");

    /// <summary>Returns true if the schema certainly had no default for <c>privateImages</c> when a RegistryMirror was created.</summary>
    public async Task<bool> HadNoDefaultAsync(RegistryMirror mirror, CancellationToken cancellationToken)
    {
        var definition = await client.GetAsync(s_kind, s_key, cancellationToken);
        if (definition is null || definition.Field("spec").Items("versions").Any(HasDefault))
        {
            return false;
        }

        // Both times are whole seconds, so equal ones prove nothing.
        return definition.Metadata.Generation == 1 || mirror.Metadata.CreationTimestamp > LastChangeOf(definition);
    }

    private static bool HasDefault(JsonElement version)
    {
        var spec = version.Field("schema").Field("openAPIV3Schema").Field("properties").Field("spec");
        return spec.Field("properties").Field("privateImages").Text("default") is not null;
    }

    private static DateTimeOffset? LastChangeOf(ApiObject definition) => definition.Metadata.ManagedFields()
        .Where(entry => entry.Field("fieldsV1").Field("f:spec").Field("f:versions").ValueKind == JsonValueKind.Object)
        .Max(entry => entry.Text("time") is null ? (DateTimeOffset?)null : entry.Field("time").GetDateTimeOffset());
}
