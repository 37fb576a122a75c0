using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.Install;

/// <summary>Reads Peili's custom resources in a cluster that may lack their definitions.</summary>
internal static class OwnResources
{
    /// <summary>Selects Peili's objects of any kind in a namespace.</summary>
    public static ListOptions In(string space) => new() { Namespace = space, LabelSelector = "app.kubernetes.io/part-of=peili" };

    /// <summary>The kinds that the manifests define.</summary>
    public static IEnumerable<ResourceKind<ApiObject>> KindsOf(IEnumerable<Manifest> manifests) =>
        from manifest in manifests
        where manifest.Kind.Kind == "CustomResourceDefinition"
        let spec = manifest.Json["spec"]!
        select ResourceKinds.Any(
            (string)spec["group"]!,
            (string)spec["versions"]![0]!["name"]!,
            (string)spec["names"]!["plural"]!,
            (string)spec["names"]!["kind"]!,
            isNamespaced: (string?)spec["scope"] == "Namespaced");

    /// <summary>Lists all objects of a kind; none if it is not defined.</summary>
    public static async Task<IReadOnlyList<T>> ListAsync<T>(ApiClient client, ResourceKind<T> kind, CancellationToken cancellationToken)
        where T : ApiObject
    {
        try
        {
            return (await client.ListAsync(kind, new ListOptions(), cancellationToken)).Items;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            return [];
        }
    }
}
