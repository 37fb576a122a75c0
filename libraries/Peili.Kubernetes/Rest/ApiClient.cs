using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using k8s.Exceptions;
using k8s.Models;
using Peili.Kubernetes.Configuration;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Calls to one API server. Safe for use by many threads. Every call throws <see cref="ApiException"/> where the server refuses it or does
/// not answer it,
/// <see cref="KubeConfigException"/> where credentials are not to be had, and <see cref="OperationCanceledException"/> where the
/// caller's token fires; what is not there is no exception but null or false.
/// </summary>
public sealed partial class ApiClient : IDisposable
{
    private readonly ApiConnection _connection;
    private readonly ApiClientOptions _options;
    private readonly RetryPipeline _retries;

    /// <summary>Creates a client. It connects with the first request.</summary>
    /// <param name="configuration">The server and the credentials.</param>
    /// <param name="options">Limits of the calls.</param>
    /// <param name="handlers">Additional handlers in KubernetesClient's chain.</param>
    /// <exception cref="KubeConfigException">The certificate authority cannot be read.</exception>
    public ApiClient(ClusterConfiguration configuration, ApiClientOptions? options = null, params DelegatingHandler[] handlers)
    {
        _options = options ?? new ApiClientOptions();
        _connection = new ApiConnection(configuration, _options, handlers);
        _retries = new RetryPipeline(_options.TimeProvider);
    }

    internal TimeProvider Time => _options.TimeProvider;

    /// <summary>Reads an object; null where there is none.</summary>
    public Task<T?> GetAsync<T>(ResourceKind<T> kind, NamespacedName key, CancellationToken cancellationToken)
        where T : ApiObject =>
        OrNullAsync(CallAsync(new ApiRequest(HttpMethod.Get, kind.PathOf(key)), kind, cancellationToken));

    /// <summary>Creates an object.</summary>
    /// <exception cref="ApiException">It is there already (<see cref="ApiException.IsAlreadyExists"/>), among other reasons.</exception>
    public Task<T> CreateAsync<T>(ResourceKind<T> kind, T created, CancellationToken cancellationToken)
        where T : ApiObject =>
        CallAsync(
            new ApiRequest(HttpMethod.Post, kind.PathOf(created.Metadata.Namespace)) { Body = ToJson(kind, created) },
            kind,
            cancellationToken);

    /// <summary>Replaces an object, or a subresource such as <c>status</c>.</summary>
    /// <exception cref="ApiException">
    /// It is no longer of the given resourceVersion (<see cref="ApiException.IsConflict"/>), among other reasons.
    /// </exception>
    public Task<T> ReplaceAsync<T>(ResourceKind<T> kind, T changed, CancellationToken cancellationToken, string? subresource = null)
        where T : ApiObject =>
        CallAsync(
            new ApiRequest(HttpMethod.Put, kind.PathOf(changed.Key, subresource)) { Body = ToJson(kind, changed) },
            kind,
            cancellationToken);

    /// <summary>
    /// Server-side apply: the object is to have these fields, and no others that this manager applied before. It is created where it is not there.
    /// </summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="applied">The manager's own fields, and no others.</param>
    /// <param name="fieldManager">Who owns these fields from now on.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="force">Whether fields of others are taken over; else they are a conflict.</param>
    /// <param name="subresource">As in <c>status</c>.</param>
    public Task<T> ApplyAsync<T>(
        ResourceKind<T> kind, T applied, string fieldManager, CancellationToken cancellationToken, bool force = true, string? subresource = null)
        where T : ApiObject =>
        CallAsync(
            new ApiRequest(HttpMethod.Patch, kind.PathOf(applied.Key, subresource))
            {
                Body = ToJson(kind, applied),
                ContentType = "application/apply-patch+yaml",
            }.With("fieldManager", fieldManager).With("force", force ? "true" : "false"),
            kind,
            cancellationToken);

    /// <summary>Changes an object; null where there is none.</summary>
    public Task<T?> PatchAsync<T>(ResourceKind<T> kind, NamespacedName key, Patch patch, CancellationToken cancellationToken, string? subresource = null)
        where T : ApiObject
    {
        ArgumentNullException.ThrowIfNull(patch);
        return OrNullAsync(CallAsync(
            new ApiRequest(HttpMethod.Patch, kind.PathOf(key, subresource))
            {
                Body = JsonSerializer.SerializeToUtf8Bytes(patch.Body, ModelJson.Default.JsonNode),
                ContentType = patch.ContentType,
            },
            kind,
            cancellationToken));
    }

    /// <summary>Deletes an object; false where there is none. One with finalizers is still there afterwards.</summary>
    /// <exception cref="ApiException">
    /// It is no longer of <paramref name="resourceVersion"/> (<see cref="ApiException.IsConflict"/>), among other reasons.
    /// </exception>
    public async Task<bool> DeleteAsync<T>(
        ResourceKind<T> kind, NamespacedName key, CancellationToken cancellationToken, string? resourceVersion = null)
        where T : ApiObject
    {
        var request = new ApiRequest(HttpMethod.Delete, kind.PathOf(key));
        if (resourceVersion is not null)
        {
            var deleteOptions = new JsonObject { ["preconditions"] = new JsonObject { ["resourceVersion"] = resourceVersion } };
            request = request with { Body = JsonSerializer.SerializeToUtf8Bytes(deleteOptions, ModelJson.Default.JsonObject) };
        }

        // The answer is a Status or the object: nothing that the record has to fit.
        return await OrNullAsync(CallAsync(request, ModelJson.Default.JsonObject, cancellationToken)) is not null;
    }

    /// <summary>Deletes a pod without its kubelet's confirmation, as <c>kubectl delete --force</c> does. It may be gone already.</summary>
    public Task ForceDeleteAsync<T>(ResourceKind<T> kind, NamespacedName key, CancellationToken cancellationToken)
        where T : ApiObject
    {
        var request = new ApiRequest(HttpMethod.Delete, kind.PathOf(key)) { Body = """{"gracePeriodSeconds":0}"""u8.ToArray() };
        return OrNullAsync(CallAsync(request, ModelJson.Default.JsonObject, cancellationToken));
    }

    /// <summary>Which Kubernetes the server is.</summary>
    public Task<VersionInfo> GetVersionAsync(CancellationToken cancellationToken) =>
        CallAsync(new ApiRequest(HttpMethod.Get, "version"), ModelJson.Default.VersionInfo, cancellationToken);

    /// <summary>Closes the connections.</summary>
    public void Dispose() => _connection.Dispose();

    private async Task<T> CallAsync<T>(ApiRequest request, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken)
    {
        var body = await CallAsync(request, cancellationToken);
        try
        {
            return JsonSerializer.Deserialize(body.Span, typeInfo) ?? throw new JsonException("null");
        }
        catch (JsonException exception)
        {
            throw Unreadable(request, exception);
        }
    }

    private async Task<T> CallAsync<T>(ApiRequest request, ResourceKind<T> kind, CancellationToken cancellationToken)
        where T : ApiObject
    {
        var body = await CallAsync(request, cancellationToken);
        try
        {
            return ObjectReader.Read(body.Span, kind);
        }
        catch (JsonException exception)
        {
            throw Unreadable(request, exception);
        }
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        using var deadline = new CallDeadline(_options.Timeout, _options.TimeProvider, cancellationToken);
        try
        {
            return await _retries.ExecuteAsync(() => AttemptAsync(request, deadline), request.Method == HttpMethod.Get, deadline);
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException($"{request.Method} {request.Path}: no answer within {_options.Timeout.TotalSeconds:F0} s", exception);
        }
    }

    private async Task<ReadOnlyMemory<byte>> AttemptAsync(ApiRequest request, CallDeadline deadline)
    {
        using var answer = await _connection.SendAsync(request, deadline);
        try
        {
            await answer.Content.LoadIntoBufferAsync(_options.MaxAnswerBytes, deadline.Token);
            return await answer.Content.ReadAsByteArrayAsync(deadline.Token);
        }
        catch (HttpRequestException exception)
        {
            throw exception.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded
                ? new ApiException($"the API server's answer is longer than {_options.MaxAnswerBytes} bytes")
                : new ApiException($"the API server's answer ended early: {exception.GetBaseException().Message}", exception);
        }
    }

    private static ApiException Unreadable(ApiRequest request, JsonException exception) =>
        new($"{request.Method} {request.Path}: the answer cannot be read: {exception.Message}", exception);

    private static async Task<T?> OrNullAsync<T>(Task<T> call)
        where T : class
    {
        try
        {
            return await call;
        }
        catch (ApiException exception) when (exception.IsNotFound)
        {
            return null;
        }
    }

    private static byte[] ToJson<T>(ResourceKind<T> kind, T value)
        where T : ApiObject
    {
        if (value.Unreadable.Count > 0)
        {
            throw new InvalidOperationException($"{kind.Kind} {value.Key} was read without {string.Join(", ", value.Unreadable)}, which writing it would delete");
        }

        var node = JsonSerializer.SerializeToNode(value, kind.TypeInfo)!.AsObject();
        node["apiVersion"] = kind.ApiVersion;
        node["kind"] = kind.Kind;
        return JsonSerializer.SerializeToUtf8Bytes(node, ModelJson.Default.JsonObject);
    }
}
