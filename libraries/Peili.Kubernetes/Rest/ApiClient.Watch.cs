using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Watching;

namespace Peili.Kubernetes.Rest;

public sealed partial class ApiClient
{
    /// <summary>
    /// Tells what happens to objects, until the server ends the watch or the connection is closed; the caller goes on from the last event's
    /// version. Of the server's errors, those that it sends as an event come as one.
    /// </summary>
    /// <exception cref="ApiException">
    /// The server refused (<see cref="ApiException.IsExpired"/>: the version is too old), the connection broke or is dead, or an event
    /// cannot be read.
    /// </exception>
    public async IAsyncEnumerable<WatchEvent<T>> WatchAsync<T>(
        ResourceKind<T> kind, WatchOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : ApiObject
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new ApiRequest(HttpMethod.Get, kind.PathOf(options.Objects.Namespace))
            .With("labelSelector", options.Objects.LabelSelector)
            .With("fieldSelector", options.Objects.FieldSelector)
            .With("watch", "true")
            .With("allowWatchBookmarks", "true")
            .With("resourceVersion", options.ResourceVersion)
            .With("timeoutSeconds", ((int)options.Timeout.TotalSeconds).ToString(CultureInfo.InvariantCulture));

        using var deadline = new CallDeadline(_options.Timeout, _options.TimeProvider, cancellationToken);
        var opening = _retries.ExecuteAsync(() => _connection.SendAsync(request, deadline), isRead: false, deadline);
        using var answer = await GuardAsync(opening, request, cancellationToken);
        deadline.Restart(options.Timeout + options.Grace);
        options.Opened?.Invoke();
        await using var stream = await answer.Content.ReadAsStreamAsync(deadline.Token);
        await using var lines = new LineReader(stream, _options.MaxEventBytes);
        while (await GuardAsync(lines.ReadAsync(deadline.Token).AsTask(), request, cancellationToken) is { } line)
        {
            yield return Parse(line, kind, request);
        }
    }

    private static async Task<T> GuardAsync<T>(Task<T> step, ApiRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await step;
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException($"the watch of {request.Path} is dead: the server should have ended it", exception);
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException or InvalidDataException)
        {
            throw new ApiException($"the watch of {request.Path} broke: {exception.Message}", exception);
        }
    }

    private static WatchEvent<T> Parse<T>(ReadOnlyMemory<byte> line, ResourceKind<T> kind, ApiRequest request)
        where T : ApiObject
    {
        try
        {
            return WatchEventParser.Parse(line, kind);
        }
        catch (JsonException exception)
        {
            throw Unreadable(request, exception);
        }
    }
}
