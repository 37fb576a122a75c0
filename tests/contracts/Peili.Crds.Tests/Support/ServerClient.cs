using System.Text.Json;
using Peili.Crds.Generator;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.TestSupport;

namespace Peili.Crds.Tests.Support;

/// <summary>Our kinds on one server, by the operator's own client.</summary>
internal sealed class ServerClient(ClusterConfiguration configuration) : IDisposable
{
    private static readonly ResourceKind<ApiObject> s_definitions =
        ResourceKinds.Any("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition", isNamespaced: false);

    private static readonly ResourceKind<ApiObject> s_sets =
        ResourceKinds.Any(CrdKinds.Group, CrdKinds.Version, CrdKinds.ImageSet.Plural, CrdKinds.ImageSet.Kind, isNamespaced: false);

    private static readonly ResourceKind<ApiObject> s_mirrors =
        ResourceKinds.Any(CrdKinds.Group, CrdKinds.Version, CrdKinds.RegistryMirror.Plural, CrdKinds.RegistryMirror.Kind, isNamespaced: false);

    public ApiClient Client { get; } = new(configuration);

    /// <summary>Creates the definitions, with rules.</summary>
    public async Task InstallAsync()
    {
        foreach (var definition in new[] { Manifests.Of(CrdKinds.RegistryMirror), Manifests.Of(CrdKinds.NodeMirrorStatus), Manifests.Of(CrdKinds.ImageSet) })
        {
            await Client.CreateAsync(
                s_definitions, definition.ToJson().Deserialize<ApiObject>(JsonSerializerOptions.Web)!, CancellationToken.None);
        }
    }

    /// <summary>Whether the server answers at all.</summary>
    public async Task<bool> AnswersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Client.ListAsync(s_definitions, new ListOptions(), cancellationToken);
            return true;
        }
        catch (ApiException)
        {
            return false;
        }
    }

    /// <summary>Waits until both kinds are served; objects of a definition that was just accepted are not found for a while.</summary>
    public async Task WaitUntilServedAsync()
    {
        await Eventually.IsTrueAsync(() => IsServedAsync(CrdKinds.RegistryMirror), "registrymirrors are served");
        await Eventually.IsTrueAsync(() => IsServedAsync(CrdKinds.NodeMirrorStatus), "nodemirrorstatuses are served");
        await Eventually.IsTrueAsync(() => IsServedAsync(CrdKinds.ImageSet), "imagesets are served");
    }

    /// <summary>The definition as the server has it.</summary>
    public async Task<JsonElement> DefinitionAsync(string name) =>
        JsonSerializer.SerializeToElement((await Client.GetAsync(s_definitions, new NamespacedName(null, name), CancellationToken.None))!.Unknown);

    /// <summary>Creates an object as it was written; null, and it is gone again, where the server takes it; else what it says.</summary>
    public Task<string?> RefusalOfAsync(RegistryMirrorJson mirror) => RefusalOfAsync(s_mirrors, mirror.ToObject());

    /// <inheritdoc cref="RefusalOfAsync(RegistryMirrorJson)"/>
    public Task<string?> RefusalOfSetAsync(ApiObject set) => RefusalOfAsync(s_sets, set);

    private async Task<string?> RefusalOfAsync(ResourceKind<ApiObject> kind, ApiObject whole)
    {
        try
        {
            var created = await Client.CreateAsync(kind, whole, CancellationToken.None);
            await Client.DeleteAsync(kind, created.Key, CancellationToken.None);
            return null;
        }
        catch (ApiException exception) when ((int?)exception.StatusCode == 422)
        {
            return exception.Message;
        }
    }

    /// <summary>Server-side apply of what was written, and nothing else.</summary>
    public async Task<RegistryMirror> ApplyAsync(RegistryMirrorJson mirror, string manager)
    {
        var applied = await Client.ApplyAsync(s_mirrors, mirror.ToObject(), manager, CancellationToken.None);
        return (await Client.GetAsync(CrdKinds.RegistryMirror, applied.Key, CancellationToken.None))!;
    }

    public void Dispose() => Client.Dispose();

    private async Task<bool> IsServedAsync<T>(ResourceKind<T> kind)
        where T : ApiObject
    {
        try
        {
            await Client.ListAsync(kind, new ListOptions(), CancellationToken.None);
            return true;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            return false;
        }
    }
}
