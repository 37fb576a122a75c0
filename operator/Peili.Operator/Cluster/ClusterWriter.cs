using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster;

/// <summary>Sends every write of the controllers, within the rate of <c>--writes-per-second</c>.</summary>
internal sealed class ClusterWriter(ApiClient client, Refusals refusals, OperatorOptions options) : IDisposable
{
    /// <summary>Who owns what the operator writes.</summary>
    public const string FieldManager = "peili-operator";

    private readonly WriteBudget _budget = WriteBudget.Of(options.WritesPerSecond);

    private long _writes;

    /// <summary>How many writes there were.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    /// <summary>Server-side apply of an object whose fields are these.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="applied">The operator's own fields.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="subresource">As in <c>status</c>.</param>
    /// <param name="mirror">Which RegistryMirror is told when it is refused; null for the one that the object's label names, else all of them.</param>
    /// <exception cref="ApiException">The server refused it, or did not answer.</exception>
    public Task<ApiObject> ApplyAsync(ResourceKind<ApiObject> kind, JsonObject applied, CancellationToken cancellationToken, string? subresource = null, string? mirror = null) =>
        ApplyAsync(kind, applied.Deserialize(OperatorJson.Default.ApiObject)!, cancellationToken, subresource, mirror);

    /// <inheritdoc cref="ApplyAsync(ResourceKind{ApiObject}, JsonObject, CancellationToken, string?, string?)"/>
    public async Task<T> ApplyAsync<T>(ResourceKind<T> kind, T applied, CancellationToken cancellationToken, string? subresource = null, string? mirror = null)
        where T : ApiObject
    {
        await WaitAsync(kind.Kind, cancellationToken);
        return await refusals.HeedAsync(
            subresource is null ? $"{kind.Kind} {applied.Key}" : $"{subresource} of {kind.Kind} {applied.Key}",
            mirror ?? applied.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel),
            IsOfNodes(kind),
            client.ApplyAsync(kind, applied, FieldManager, cancellationToken, subresource: subresource));
    }

    /// <summary>Applies the first variant of an object that the server admits. Only the rejection of the last one is reported.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="variants">The object in order of preference.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <param name="mirror">As for <see cref="ApplyAsync{T}"/>.</param>
    /// <exception cref="ApiException">The server rejected every variant, or did not respond.</exception>
    public Task ApplyFirstAdmittedAsync(
        ResourceKind<ApiObject> kind, IEnumerable<JsonObject> variants, CancellationToken cancellationToken, string? mirror = null)
    {
        ApiObject[] objects = [.. variants.Select(variant => variant.Deserialize(OperatorJson.Default.ApiObject)!)];
        mirror ??= objects[0].Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel);
        return refusals.HeedAsync($"{kind.Kind} {objects[0].Key}", mirror, IsOfNodes(kind), ApplyFromAsync(0));

        async Task<ApiObject> ApplyFromAsync(int index)
        {
            try
            {
                return await ApplyAsync(kind, objects[index], cancellationToken, mirror: "");
            }
            catch (ApiException exception) when (exception.IsRefused && index + 1 < objects.Length)
            {
                return await ApplyFromAsync(index + 1);
            }
        }
    }

    /// <summary>Creates an object.</summary>
    /// <exception cref="ApiException">It is there already, or the server refused it, or did not answer.</exception>
    public async Task<T> CreateAsync<T>(ResourceKind<T> kind, JsonObject created, CancellationToken cancellationToken)
        where T : ApiObject
    {
        await WaitAsync(kind.Kind, cancellationToken);
        var typed = created.Deserialize(kind.TypeInfo)!;
        return await refusals.HeedAsync($"{kind.Kind} {typed.Key}", null, IsOfNodes(kind), client.CreateAsync(kind, typed, cancellationToken));
    }

    /// <summary>Changes an object; null where there is none.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="key">Its name.</param>
    /// <param name="patch">The change.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="mirror">Which RegistryMirror is told when it is refused; null for all of them, empty for none.</param>
    /// <exception cref="ApiException">The server refused it, or did not answer.</exception>
    public async Task<T?> PatchAsync<T>(ResourceKind<T> kind, NamespacedName key, Patch patch, CancellationToken cancellationToken, string? mirror = null)
        where T : ApiObject
    {
        await WaitAsync(kind.Kind, cancellationToken);
        return await refusals.HeedAsync($"{kind.Kind} {key}", mirror, IsOfNodes(kind), client.PatchAsync(kind, key, patch, cancellationToken));
    }

    /// <summary>Deletes an object; false where there is none.</summary>
    /// <exception cref="ApiException">The server refused it, or did not answer.</exception>
    public async Task<bool> DeleteAsync<T>(
        ResourceKind<T> kind, NamespacedName key, CancellationToken cancellationToken, string? resourceVersion = null)
        where T : ApiObject
    {
        await WaitAsync(kind.Kind, cancellationToken);
        var deletion = client.DeleteAsync(kind, key, cancellationToken, resourceVersion);
        return await refusals.HeedAsync($"deletion of {kind.Kind} {key}", null, IsOfNodes(kind), deletion);
    }

    /// <summary>Puts the finalizer on an object, or takes it off.</summary>
    /// <exception cref="ApiException">The server refused it, or did not answer.</exception>
    public async Task<T?> SetFinalizerAsync<T>(ResourceKind<T> kind, T on, string finalizer, bool isWanted, CancellationToken cancellationToken)
        where T : ApiObject
    {
        if (on.Metadata.Finalizers?.Contains(finalizer) == true == isWanted)
        {
            return on;
        }

        await WaitAsync(kind.Kind, cancellationToken);
        return await refusals.HeedAsync(
            $"the finalizer of {kind.Kind} {on.Key}",
            on.Key.Name,
            IsOfNodes(kind),
            isWanted ? client.AddFinalizerAsync(kind, on, finalizer, cancellationToken) : client.RemoveFinalizerAsync(kind, on, finalizer, cancellationToken));
    }

    /// <summary>Takes a write from the budget for somebody who sends it by other means, such as an event.</summary>
    public ValueTask ReserveAsync(CancellationToken cancellationToken) => WaitAsync(kind: null, cancellationToken);

    public void Dispose() => _budget.Dispose();

    // The pods that the operator makes itself are each for one node.
    private static bool IsOfNodes<T>(ResourceKind<T> kind)
        where T : ApiObject => kind.Kind is "Node" or "NodeMirrorStatus" or "Pod";

    private async ValueTask WaitAsync(string? kind, CancellationToken cancellationToken)
    {
        await _budget.AcquireAsync(kind, cancellationToken);
        Interlocked.Increment(ref _writes);
    }
}
