using System.Net;
using Peili.AgentApi.Security;
using Peili.NodeAgent.Common.Protocol;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary><c>POST /peili/v1/Bulk</c> on the peer listener: the overlay's requests that are too large for a datagram.</summary>
internal sealed class BulkEndpoint(ClusterOverlay overlay, TimeProvider time)
{
    public const string Path = "/peili/v1/Bulk";

    /// <summary>Of a request or a reply, in bytes.</summary>
    public const int MaxLength = 16 * 1024 * 1024;

    private readonly BulkPlaces _places = new();

    public async Task HandleAsync(HttpContext http)
    {
        if (!ProtobufBody.IsPost(http, 1, MaxLength, out var length))
        {
            return;
        }

        if (http.Connection.ClientCertificate is { } certificate && PeerIdentity.RoleOf(certificate) != PeerRole.Agent)
        {
            http.Response.StatusCode = (int)HttpStatusCode.Forbidden;
            return;
        }

        var source = http.Connection.RemoteIpAddress ?? IPAddress.None;
        if (overlay.Node is not { } node || !_places.TryTake(source, length))
        {
            http.Response.StatusCode = (int)HttpStatusCode.ServiceUnavailable;
            return;
        }

        try
        {
            if (await ReadAsync(http, source, length) is { } body)
            {
                await AnswerAsync(http, node, body);
            }
            else
            {
                http.Abort();
            }
        }
        finally
        {
            _places.Return(source);
        }
    }

    private async Task<byte[]?> ReadAsync(HttpContext http, IPAddress source, int length)
    {
        try
        {
            return await ProtobufBody.ReadAsync(http, length, time);
        }
        finally
        {
            _places.EndReading(source, length);
        }
    }

    private async Task AnswerAsync(HttpContext http, OverlayNode node, byte[] body)
    {
        var reply = node.Serve(body);
        try
        {
            if (reply.Length == 0)
            {
                http.Response.StatusCode = (int)HttpStatusCode.BadRequest;
                return;
            }

            await ProtobufBody.WriteAsync(http, reply, time);
        }
        finally
        {
            node.Served();
        }
    }
}
