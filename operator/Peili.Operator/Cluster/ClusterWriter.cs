using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.RateLimiting;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Resources;

namespace Peili.Operator.Cluster;

/// <summary>Everything the operator writes goes through here, 20 writes a second at most, so that a large cluster's API server does not notice.</summary>
internal sealed class ClusterWriter(ApiClient client, Refusals refusals) : IDisposable
{
    /// <summary>Who owns what the operator writes.</summary>
    public const string FieldManager = "peili-operator";

    private const int WritesPerSecond = 20;

    private readonly TokenBucketRateLimiter _budget = new(new TokenBucketRateLimiterOptions
    {
        TokenLimit = WritesPerSecond / 10,
        TokensPerPeriod = WritesPerSecond / 10,
        ReplenishmentPeriod = TimeSpan.FromMilliseconds(100),
        QueueLimit = int.MaxValue,
        QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
    });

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
        await WaitAsync(cancellationToken);
        return await refusals.HeedAsync(
            subresource is null ? $"{kind.Kind} {applied.Key}" : $"{subresource} of {kind.Kind} {applied.Key}",
            mirror ?? applied.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel),
            IsOfNodes(kind),
            client.ApplyAsync(kind, applied, FieldManager, cancellationToken, subresource: subresource));
    }

    /// <summary>Creates an object.</summary>
    /// <exception cref="ApiException">It is there already, or the server refused it, or did not answer.</exception>
    public async Task<T> CreateAsync<T>(ResourceKind<T> kind, JsonObject created, CancellationToken cancellationToken)
        where T : ApiObject
    {
        await WaitAsync(cancellationToken);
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
        await WaitAsync(cancellationToken);
        return await refusals.HeedAsync($"{kind.Kind} {key}", mirror, IsOfNodes(kind), client.PatchAsync(kind, key, patch, cancellationToken));
    }

    /// <summary>Deletes an object; false where there is none.</summary>
    /// <exception cref="ApiException">The server refused it, or did not answer.</exception>
    public async Task<bool> DeleteAsync<T>(ResourceKind<T> kind, NamespacedName key, CancellationToken cancellationToken)
        where T : ApiObject
    {
        await WaitAsync(cancellationToken);
        return await refusals.HeedAsync($"deletion of {kind.Kind} {key}", null, IsOfNodes(kind), client.DeleteAsync(kind, key, cancellationToken));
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

        await WaitAsync(cancellationToken);
        return await refusals.HeedAsync(
            $"the finalizer of {kind.Kind} {on.Key}",
            on.Key.Name,
            IsOfNodes(kind),
            isWanted ? client.AddFinalizerAsync(kind, on, finalizer, cancellationToken) : client.RemoveFinalizerAsync(kind, on, finalizer, cancellationToken));
    }

    public void Dispose() => _budget.Dispose();

    // The pods that the operator makes itself are each for one node.
    private static bool IsOfNodes<T>(ResourceKind<T> kind)
        where T : ApiObject => kind.Kind is "Node" or "NodeMirrorStatus" or "Pod";

    private async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        using var lease = await _budget.AcquireAsync(1, cancellationToken);
        Interlocked.Increment(ref _writes);
    }
}
