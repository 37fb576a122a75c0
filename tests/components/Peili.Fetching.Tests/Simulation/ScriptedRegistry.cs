using System.Net;
using Microsoft.AspNetCore.Http;
using Peili.NodeAgent.Common;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>The upstream registry. It has every image, behind one link that all nodes share.</summary>
internal sealed class ScriptedRegistry(VirtualCluster cluster)
{
    private readonly List<VirtualServer> _servers = [];

    public Link Uplink { get; } = new(rate: 20e6, TimeSpan.FromMilliseconds(20));

    /// <summary>The initial rate of each <see cref="VirtualNode.FromRegistry"/>.</summary>
    public double RatePerNode { get; set; } = VirtualNode.LinkRate;

    /// <summary>The status of all new requests; null while it works.</summary>
    public HttpStatusCode? Refusal { get; set; }

    /// <summary>Returns true if a node gets 404 for a blob.</summary>
    public Func<VirtualNode, Blob, bool> Withholds { get; set; } = (_, _) => false;

    /// <summary>Returns the offset at which a node's responses end early. A request for later bytes gets none, as slowly.</summary>
    public Func<VirtualNode, int> CutsAt { get; set; } = _ => int.MaxValue;

    /// <summary>The number of further responses with a large blob in which the last byte is wrong.</summary>
    public int CorruptResponses { get; set; }

    public Task<HttpResponseMessage> GetAsync(VirtualNode node, Blob blob, long offset, CancellationToken cancellationToken)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"http://{TestImage.Registry}/");
        var route = new Route(cluster.Clock, [Uplink, node.FromRegistry, node.Receiving], () => node.IsSilent);
        var server = new VirtualServer(http => SendAsync(http.Response, node, blob, (int)offset), cluster.Watch);
        _servers.Add(server);
        return server.SendAsync(request, route, cancellationToken);
    }

    /// <summary>Breaks off the running downloads, and refuses new ones.</summary>
    public void BreakDown(HttpStatusCode status)
    {
        Refusal = status;
        _servers.ForEach(server => server.Stop());
    }

    private async Task SendAsync(HttpResponse response, VirtualNode node, Blob blob, int offset)
    {
        if (Refusal is not null || Withholds(node, blob))
        {
            response.StatusCode = (int)(Refusal ?? HttpStatusCode.NotFound);
            return;
        }

        var bytes = blob.Bytes;
        if (CorruptResponses > 0 && blob.Length > TransferLimits.IngestStep)
        {
            CorruptResponses--;
            var corrupt = bytes.ToArray();
            corrupt[^1] ^= 1;
            bytes = corrupt;
        }

        response.ContentLength = blob.Length - offset;
        var end = Math.Min(blob.Length, CutsAt(node));
        if (end < blob.Length)
        {
            // containerd discards the bytes before the offset, because such a server ignores ranges.
            await response.StartAsync(response.HttpContext.RequestAborted);
            await cluster.WaitAsync(Math.Min(offset, end) / node.FromRegistry.Rate);
        }

        await response.Body.WriteAsync(bytes[Math.Min(offset, end)..end], response.HttpContext.RequestAborted);
    }
}
