using System.Net;
using Microsoft.AspNetCore.Http;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>The upstream registry. It has every image, behind one link that all nodes share.</summary>
internal sealed class ScriptedRegistry(VirtualCluster cluster)
{
    private readonly List<VirtualServer> _servers = [];

    public Link Uplink { get; } = new(rate: 20e6, TimeSpan.FromMilliseconds(20));

    /// <summary>The status of all new requests; null while it works.</summary>
    public HttpStatusCode? Refusal { get; set; }

    public Task<HttpResponseMessage> GetAsync(VirtualNode node, Blob blob, long offset, CancellationToken cancellationToken)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"http://{TestImage.Registry}/");
        var route = new Route(cluster.Clock, [Uplink, node.FromRegistry, node.Receiving], () => node.IsSilent);
        var server = new VirtualServer(http => SendAsync(http.Response, blob.Bytes[(int)offset..]), cluster.Watch);
        _servers.Add(server);
        return server.SendAsync(request, route, cancellationToken);
    }

    /// <summary>Breaks off the running downloads, and refuses new ones.</summary>
    public void BreakDown(HttpStatusCode status)
    {
        Refusal = status;
        _servers.ForEach(server => server.Stop());
    }

    private async Task SendAsync(HttpResponse response, ReadOnlyMemory<byte> bytes)
    {
        if (Refusal is { } status)
        {
            response.StatusCode = (int)status;
            return;
        }

        response.ContentLength = bytes.Length;
        await response.Body.WriteAsync(bytes, response.HttpContext.RequestAborted);
    }
}
