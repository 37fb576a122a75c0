using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

public sealed partial class ApiClient
{
    private const int MaxListAttempts = 3;

    /// <summary>Reads all objects of a kind, page by page; each page has the whole of the bound of a call.</summary>
    public Task<ResourceList<T>> ListAsync<T>(ResourceKind<T> kind, ListOptions options, CancellationToken cancellationToken)
        where T : ApiObject =>
        ListAsync(kind, options, static item => item, cancellationToken);

    /// <summary>Reads all objects of a kind, and keeps only a part of each.</summary>
    /// <param name="kind">Their kind.</param>
    /// <param name="options">Which objects.</param>
    /// <param name="trim">What is kept of each, page by page: whole, thousands of them are a heap of their own.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<ResourceList<T>> ListAsync<T>(
        ResourceKind<T> kind, ListOptions options, Func<T, T> trim, CancellationToken cancellationToken)
        where T : ApiObject
    {
        ArgumentNullException.ThrowIfNull(options);
        var path = kind.PathOf(options.Namespace);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await ReadPagesAsync(kind, path, options, trim, cancellationToken);
            }
            catch (ApiException exception) when (exception.IsExpired && attempt < MaxListAttempts)
            {
                // The continue token has expired. Start over in pages: a whole list of 5,000 nodes exceeds the limit of an answer.
            }
        }
    }

    private async Task<ResourceList<T>> ReadPagesAsync<T>(
        ResourceKind<T> kind, string path, ListOptions options, Func<T, T> trim, CancellationToken cancellationToken)
        where T : ApiObject
    {
        // Unlike client-go, no resourceVersion=0: the server's cache ignores the limit then, and sends 5,000 nodes as one answer.
        var items = new List<T>();
        string? rest = null;
        while (true)
        {
            var request = new ApiRequest(HttpMethod.Get, path)
                .With("labelSelector", options.LabelSelector)
                .With("fieldSelector", options.FieldSelector)
                .With("limit", (options.Limit ?? _options.PageSize).ToString(CultureInfo.InvariantCulture))
                .With("continue", rest);
            var page = await CallAsync(request, cancellationToken);
            try
            {
                using var document = JsonFields.Parse(page);
                var (metadata, listed) = (document.RootElement.Field("metadata"), document.RootElement.Field("items"));
                items.AddRange(listed.ValueKind switch
                {
                    JsonValueKind.Array =>
                        listed.EnumerateArray().Select(item => trim(ObjectReader.Read(JsonMarshal.GetRawUtf8Value(item), kind))),
                    JsonValueKind.Null => [],
                    _ => throw new JsonException("a list must have items"),
                });
                if ((rest = metadata.Text("continue")) is null || options.Limit is not null)
                {
                    return new ResourceList<T>(
                        items, metadata.Text("resourceVersion") ?? throw new JsonException("a list must have a version"));
                }
            }
            catch (JsonException exception)
            {
                throw Unreadable(request, exception);
            }
        }
    }
}
