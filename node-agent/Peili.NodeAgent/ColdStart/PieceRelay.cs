using Peili.Containerd;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.ColdStart;

/// <summary>
/// Answers pieces of a blob that containerd fetches side by side while the blob is still on its way to the cluster. containerd asks for them where it got the first
/// one, and nowhere else (until 2.1.4 it does so even where the first one was answered whole), and fails when one is not there. So none is answered 404: its bytes
/// are waited for, and when nobody has them in the end, the answer closes short once all before it are written. Then containerd goes on upstream.
/// </summary>
internal sealed class PieceRelay(ColdStartServices coldStart, StreamingRelay streaming)
{
    /// <summary>Whether a request is for a later piece of a blob whose first one came from another node.</summary>
    public bool IsPiece(MirrorRequest request, GrowingBlob ingest) =>
        request.Range is { First: > 0 and var first } && first < ingest.Total && coldStart.Leases.Find(ingest.Digest) is { IsOrigin: false, Path.Count: > 0 };

    /// <summary>Sends it.</summary>
    public async Task<TransferOutcome> SendAsync(MirrorRequest request, Digest digest, GrowingBlob ingest)
    {
        // containerd 2.3 and newer wait for headers for 30 s, for bytes as long as it takes.
        var slice = RegistryResponses.Begin(request, digest, ContentTypes.Blob, ingest.Total)!.Value;
        await request.Response.Body.FlushAsync(request.Http.RequestAborted);
        var sources = new PieceSources(coldStart, request.Content, coldStart.Leases.Find(digest), ingest);
        var body = await sources.NextAsync(null, slice.Offset, slice.End, request.Http.RequestAborted);
        return body is null
            ? streaming.CloseShort(request, digest, slice.Offset, slice.End, sources, ingest, [], isGrowing: true)
            : await streaming.SendAsync(request, digest, body, sources, ingest);
    }
}
