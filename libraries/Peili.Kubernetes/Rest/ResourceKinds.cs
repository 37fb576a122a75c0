using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using k8s.Models;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

/// <summary>Makes kinds: of records that say which they are, and of objects without a record of their own.</summary>
public static class ResourceKinds
{
    /// <summary>The kind of a record, as its <see cref="KubernetesEntityAttribute"/> and <see cref="EntityScopeAttribute"/> say.</summary>
    public static ResourceKind<T> Of<T>(JsonTypeInfo<T> typeInfo)
        where T : ApiObject
    {
        var entity = typeof(T).GetCustomAttribute<KubernetesEntityAttribute>() ?? throw new ArgumentException($"{typeof(T)} must have [KubernetesEntity]", nameof(typeInfo));
        var isNamespaced = typeof(T).GetCustomAttribute<EntityScopeAttribute>()?.Scope is not EntityScope.Cluster;
        return new ResourceKind<T>(entity.Group, entity.ApiVersion, entity.PluralName, entity.Kind, isNamespaced, typeInfo);
    }

    /// <summary>A kind whose fields are all in <see cref="ApiObject.Unknown"/>, but for the metadata.</summary>
    /// <inheritdoc cref="ResourceKind{T}(string, string, string, string, bool, System.Text.Json.Serialization.Metadata.JsonTypeInfo{T})"/>
    public static ResourceKind<ApiObject> Any(string group, string version, string plural, string kind, bool isNamespaced) =>
        new(group, version, plural, kind, isNamespaced, ModelJson.Default.ApiObject);
}
