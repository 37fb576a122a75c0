using System.Security.Cryptography;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Relays manifests and small blobs through memory, so that a corrupt copy can be replaced before the client sees it.</summary>
internal sealed partial class BufferedRelay(FetchServices services, WrongContent wrong, ILogger<BufferedRelay> logger)
{
    /// <summary>Sends the content and disposes <paramref name="body"/>. After WrongDigest no byte has been sent.</summary>
    /// <returns>Null if the content has to be streamed instead.</returns>
    public async Task<TransferOutcome?> TrySendAsync(MirrorRequest request, SourceFinder finder, Digest digest, BodyStream body)
    {
        var length = body.Answer.TotalLength;
        if (request.Kind != RequestKind.Blob && length > TransferLimits.MaxBuffered)
        {
            LogTooLarge(digest, length, body.Peer);
            services.Health.ReportWrongBlob(body.Peer, digest);
            body.Dispose();
            return TransferOutcome.WrongDigest;
        }

        // Children would wait for all of it, and the parent's containerd has verified it moments ago.
        var isInChain = body.IsGrowing || (body.Answer.Report is { Limit: not RelayLimit.None } && finder.Context.Pull.HasCompany);
        var mustStream = length > TransferLimits.MaxBuffered
            || (request.Kind == RequestKind.Blob && (request.Range is not null || isInChain));
        using var buffer = mustStream ? null : services.Memory.TryRent((int)length);
        return buffer is null ? null : await SendAsync(request, finder, digest, body, buffer.Memory[..(int)length]);
    }

    private async Task<TransferOutcome> SendAsync(
        MirrorRequest request, SourceFinder finder, Digest digest, BodyStream body, Memory<byte> bytes)
    {
        using var watch = new StallWatch(services.Time);
        using var fetch = new BlobFetch(finder, body, bytes.Length, watch);
        if (await fetch.FillAsync(bytes) < bytes.Length)
        {
            return TransferOutcome.NotFound;
        }

        if (Digest.Of(SHA256.HashData(bytes.Span)) != digest)
        {
            return ReportWrong(fetch.Contributors.Count > 0 ? fetch.Contributors : [Contributor.Of(body)], digest);
        }

        if (ContentTypes.Of(request.Content.Path.Kind, bytes.Span) is not { } contentType)
        {
            return TransferOutcome.NotFound;
        }

        if (request.ApproveAsync is { } approveAsync && !await approveAsync(body.Answer.SinceLastPull))
        {
            return TransferOutcome.Declined;
        }

        if (RegistryResponses.Begin(request, digest, contentType, bytes.Length) is not { } slice)
        {
            return TransferOutcome.Complete;
        }

        using var transfer = services.Statistics.Begin(request, digest);
        var sink = new ClientSink(request, watch);
        transfer.Add((int)slice.Length, fetch.Source);
        return await sink.SendAsync(bytes[(int)slice.Offset..(int)slice.End]) ? TransferOutcome.Complete : TransferOutcome.ClientGone;
    }

    /// <summary>A relay can continue for a holder that has failed. No node is avoided then, so another attempt might never end.</summary>
    private TransferOutcome ReportWrong(IReadOnlyCollection<Contributor> sources, Digest digest)
    {
        if (sources.All(source => source.IsHolder))
        {
            wrong.Report(sources.Select(source => source.Peer).OfType<Peer>(), digest);
            return TransferOutcome.WrongDigest;
        }

        wrong.ReportOneOfAsync(sources, digest).Detach("report of a wrong blob");
        return TransferOutcome.NotFound;
    }

    [LoggerMessage(EventId = 411, Level = LogLevel.Warning, Message =
        "Manifest {Digest} of {Length} bytes at {Peer} exceeds the limit of 4 MiB")]
    private partial void LogTooLarge(Digest digest, long length, Peer peer);
}
