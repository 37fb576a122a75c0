using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

public sealed partial class ApiClient
{
    /// <summary>Returns the object as admission would store it. Nothing is stored, but the caller needs the right to create it.</summary>
    public Task<T> DryRunCreateAsync<T>(ResourceKind<T> kind, T created, CancellationToken cancellationToken)
        where T : ApiObject
    {
        var request = new ApiRequest(HttpMethod.Post, kind.PathOf(created.Metadata.Namespace)) { Body = ToJson(kind, created) };
        return CallAsync(request.With("dryRun", "All"), kind, cancellationToken);
    }

    /// <summary>Lists the versions of all groups but the core group. The versions of a group are in the order of preference.</summary>
    public Task<IReadOnlyList<(string Group, string Version)>> ListGroupsAsync(CancellationToken cancellationToken) =>
        DiscoverAsync(
            "apis",
            root =>
                from @group in root.Items("groups")
                from version in @group.Items("versions")
                select (@group.Text("name") ?? "", version.Text("version") ?? ""),
            cancellationToken);

    /// <summary>Lists the resources of one version of a group, without subresources.</summary>
    public Task<IReadOnlyList<ApiResource>> ListResourcesAsync(string group, string version, CancellationToken cancellationToken) =>
        DiscoverAsync($"apis/{group}/{version}", root => ReadResources(group, version, root), cancellationToken);

    private static IEnumerable<ApiResource> ReadResources(string group, string version, JsonElement root)
    {
        var names = root.Items("resources").Select(resource => resource.Text("name")).ToHashSet(StringComparer.Ordinal);
        return
            from resource in root.Items("resources")
            let name = resource.Text("name") ?? ""
            where !name.Contains('/')
            let isNamespaced = resource.Field("namespaced").ValueKind == JsonValueKind.True
            select new ApiResource(
                ResourceKinds.Any(@group, version, name, resource.Text("kind") ?? "", isNamespaced),
                IsListable: resource.Items("verbs").Any(verb => verb.ValueEquals("list")),
                IsScalable: names.Contains($"{name}/scale"));
    }

    private async Task<IReadOnlyList<T>> DiscoverAsync<T>(
        string path, Func<JsonElement, IEnumerable<T>> read, CancellationToken cancellationToken)
    {
        var request = new ApiRequest(HttpMethod.Get, path);
        var body = await CallAsync(request, cancellationToken);
        try
        {
            using var document = JsonFields.Parse(body);
            return [.. read(document.RootElement)];
        }
        catch (JsonException exception)
        {
            throw Unreadable(request, exception);
        }
    }
}
