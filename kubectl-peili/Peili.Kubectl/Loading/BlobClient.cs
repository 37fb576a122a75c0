using System.Net;
using System.Net.Http.Headers;
using Peili.Kubectl.Agents;
using Peili.Kubectl.Api;
using Peili.NodeAgent.Loading;
using Peili.Oci;

namespace Peili.Kubectl.Loading;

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

    /// <summary>A download fails if it is slower than this, in bytes per second.</summary>
    private const int MinRate = 32 * 1024;

    private readonly string _node;
    private readonly PortForward _forward;
    private readonly HttpClient _http;

    private BlobClient(string node, PortForward forward, string? token)
    {
        _node = node;
        _forward = forward;
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            BaseAddress = new UriBuilder(Uri.UriSchemeHttp, "127.0.0.1", forward.LocalPort).Uri,
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _http.DefaultRequestHeaders.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
    }

    public static async Task<BlobClient> OpenAsync(
        Installation installation, string node, string? token, CancellationToken cancellationToken)
    {
        var agents = await AgentDirectory.ReadAsync(installation, cancellationToken);
        var agent = agents.FirstOrDefault(agent => agent.Node == node && agent.Pod.Metadata.DeletionTimestamp is null)
            ?? throw new AgentException($"node {node} has no agent in namespace {installation.Namespace}");
        return new BlobClient(node, await PortForward.OpenAsync(installation, agent.PodName, agent.Port, cancellationToken), token);
    }

    /// <summary>Lists the digests that no node has. If there are none, the image is pinned.</summary>
    public async Task<string[]> ListMissingAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_collection);
        using var request = new HttpRequestMessage(HttpMethod.Post, LoadRoutes.Missing);
        var text = "";
        await CallAsync(request, async (body, token) => text = await ReadTextAsync(body, token), deadline, cancellationToken);
        return text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public async Task PutAsync(Descriptor blob, Stream content, Action<int> onSent, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_stall);
        using var request = new HttpRequestMessage(HttpMethod.Put, LoadRoutes.Blobs + blob.Digest);
        request.Content = new BlobContent(content, blob.Size, count =>
        {
            deadline.CancelAfter(s_stall);
            onSent(count);
        });
        await CallAsync(request, ReadTextAsync, deadline, cancellationToken);
    }

    public async Task GetAsync(Descriptor blob, Func<HttpContent, CancellationToken, Task> consume, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(s_stall + TimeSpan.FromSeconds(Math.Min(blob.Size / MinRate, 86_400)));
        using var request = new HttpRequestMessage(HttpMethod.Get, LoadRoutes.Blobs + blob.Digest);
        await CallAsync(request, consume, deadline, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _forward.DisposeAsync();
    }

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
                throw new AgentException($"node {_node}: {(await ReadTextAsync(response.Content, either.Token)).Trim()}");
            }

            await consume(response.Content, either.Token);
        }
        catch (Exception failure) when (failure is HttpRequestException or HttpIOException)
        {
            // Ctrl-C ends kubectl too.
            cancellationToken.ThrowIfCancellationRequested();
            var reason = _forward.Errors is { Length: > 0 } errors ? errors : failure.Message;
            throw new AgentException($"the connection to the agent of node {_node} broke: {reason}", failure);
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new AgentException($"the transfer with the agent of node {_node} has stalled", failure);
        }
    }
}
