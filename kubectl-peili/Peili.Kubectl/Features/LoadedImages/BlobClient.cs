using System.ComponentModel;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Peili.AgentApi.Reports.LoadedImages;
using Peili.Crds;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>
/// Calls the <see cref="LoadRoutes"/> of one agent. All methods throw <see cref="AgentException"/> if it fails or refuses.
/// </summary>
internal sealed class BlobClient : IAsyncDisposable
{
    private const int MaxText = 1024 * 1024;

    /// <summary>Longer than the agent's own limit, so that its message arrives.</summary>
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(90);

    /// <summary>The agent may fetch whole layers from its peers before it responds.</summary>
    private static readonly TimeSpan s_collection = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A download fails if it is slower than this, in bytes per second.</summary>
    private const int MinRate = 32 * 1024;

    private readonly string _node;
    private readonly PortForward _forward;
    private readonly HttpClient _http;

    private BlobClient(string node, PortForward forward)
    {
        _node = node;
        _forward = forward;
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            BaseAddress = new UriBuilder(Uri.UriSchemeHttp, "127.0.0.1", forward.LocalPort).Uri,
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    public bool HasEnded => _forward.HasEnded;

    public static async Task<BlobClient> OpenAsync(Installation installation, Agent agent, CancellationToken cancellationToken)
    {
        try
        {
            return new BlobClient(agent.Node, await PortForward.OpenAsync(installation, agent.PodName, agent.Port, cancellationToken));
        }
        catch (AgentException failure) when (failure.InnerException is not Win32Exception
            && !failure.Message.Contains("forbidden", StringComparison.OrdinalIgnoreCase))
        {
            throw new AgentException(failure.Message, failure) { IsTransient = true };
        }
    }

    /// <summary>Lists the digests that no node has, with the bytes that have arrived. An empty list means a pinned image.</summary>
    public async Task<IReadOnlyList<(string Digest, long Offset)>> ListMissingAsync(string token, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_collection);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{LoadRoutes.Missing}?{LoadRoutes.WithOffsets}");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        var text = "";
        await CallAsync(request, async (body, either) => text = await ReadTextAsync(body, either), deadline, cancellationToken);
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(ParseMissing)];
    }

    /// <summary>Sends a blob from the position of its stream on.</summary>
    public async Task PutAsync(string token, Descriptor blob, Stream content, Action<int> onSent, CancellationToken cancellationToken)
    {
        var query = content.Position == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"?{LoadRoutes.Offset}={content.Position}");
        using var deadline = new CancellationTokenSource(s_stall);
        using var request = new HttpRequestMessage(HttpMethod.Put, LoadRoutes.Blobs + blob.Digest + query);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        request.Content = new BlobContent(content, content.Position, blob.Size, count =>
        {
            deadline.CancelAfter(s_stall);
            onSent(count);
        });
        await CallAsync(request, ReadTextAsync, deadline, cancellationToken);
    }

    /// <summary>Reads a manifest, an index or a config of a loaded image.</summary>
    public async Task<byte[]> ReadAsync(LoadedImage image, Descriptor blob, CancellationToken cancellationToken)
    {
        byte[] bytes = [];
        await GetAsync(image, blob, ReadBodyAsync, cancellationToken);
        return Digest.Compute(bytes) == blob.Digest ? bytes : throw new AgentException($"node {_node} has a corrupt copy of {blob.Digest}");

        async Task ReadBodyAsync(HttpContent body, CancellationToken token)
        {
            await body.LoadIntoBufferAsync(Manifest.MaxLength, token);
            bytes = await body.ReadAsByteArrayAsync(token);
        }
    }

    public async Task GetAsync(
        LoadedImage image, Descriptor blob, Func<HttpContent, CancellationToken, Task> consume, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_stall + TimeSpan.FromSeconds(Math.Min(blob.Size / MinRate, 86_400)));
        using var request = new HttpRequestMessage(HttpMethod.Get, LoadRoutes.Blobs + blob.Digest);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", image.Status?.DownloadToken);
        await CallAsync(request, consume, deadline, cancellationToken);
    }

    public async Task<T> ReadReportAsync<T>(string route, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_reportTimeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, route);
        var json = "";
        await CallAsync(request, async (body, either) => json = await ReadTextAsync(body, either), deadline, cancellationToken);
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new JsonException("null");
        }
        catch (JsonException failure)
        {
            throw new AgentException($"the agent of node {_node} sent an invalid response to {route}: {failure.Message}", failure);
        }
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _forward.DisposeAsync();
    }

    private static (string Digest, long Offset) ParseMissing(string line) =>
        line.Split(' ') is [var digest, var text] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            ? (digest, offset)
            : (line, 0);

    private static async Task<string> ReadTextAsync(HttpContent body, CancellationToken cancellationToken)
    {
        await body.LoadIntoBufferAsync(MaxText, cancellationToken);
        return await body.ReadAsStringAsync(cancellationToken);
    }

    private async Task CallAsync(
        HttpRequestMessage request,
        Func<HttpContent, CancellationToken, Task> consume,
        CancellationTokenSource deadline,
        CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                // An agent forbids an upload that the operator has withdrawn while the link was down.
                throw new AgentException($"node {_node}: {(await ReadTextAsync(response.Content, either.Token)).Trim()}")
                {
                    StatusCode = response.StatusCode,
                    IsTransient = response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.Forbidden,
                };
            }

            await consume(response.Content, either.Token);
        }
        catch (Exception failure) when (failure is HttpRequestException or HttpIOException)
        {
            // Ctrl-C ends kubectl too.
            cancellationToken.ThrowIfCancellationRequested();
            var reason = _forward.Errors is { Length: > 0 } errors ? errors : failure.Message;
            throw new AgentException($"the connection to the agent of node {_node} broke: {reason}", failure) { IsTransient = true };
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new AgentException($"the transfer with the agent of node {_node} has stalled", failure) { IsTransient = true };
        }
    }
}
