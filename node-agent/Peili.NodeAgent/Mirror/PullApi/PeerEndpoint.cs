using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.PullApi.Lists;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>The pull API for other agents. It serves only what this node holds or is receiving, and never fetches for them.</summary>
internal sealed class PeerEndpoint(
    RegistryPolicy policy,
    ListEndpoint lists,
    RequestCounters requests,
    LocalContent local,
    LocalTags localTags,
    WithheldContent withheld,
    PeerGrantGuard grants,
    BlobSender sender,
    RelayServer relayServer,
    KeptLayers kept,
    BlobSessions sessions,
    PullTable pulls,
    LastPulls lastPulls,
    TimeProvider time,
    ILogger<PeerEndpoint> logger) : PullEndpoint(Listener.Peer, policy, lists, requests, time, logger)
{
    protected override async Task<Answer> AnswerAsync(MirrorRequest request)
    {
        if (request.Content.Digest is { } digest)
        {
            kept.Touch(digest);
            sessions.OnPeerRequest(digest);
            RelayHeaders.WriteZoneDelay(request.Response, pulls.OtherZones.Delay);
            if (LastPullHeader.ReadStep(request.Http.Request) is { } step)
            {
                request.Response.OnStarting(() => TakeReportStepAsync(request, step));
            }

            if (RelayQuestion.Read(request.Http.Request.Headers) is { } question)
            {
                return await relayServer.AnswerAsync(request, digest, question);
            }
        }

        var isManifest = request.Content.Path.Kind == ContentKind.Manifest;
        var wantsVersion = isManifest && request.Http.Request.Headers.ContainsKey(TagVersion.RequestHeader);
        var image = wantsVersion ? await localTags.ReadAsync(request.Content, request.Http.RequestAborted) : null;
        using var found = await local.OpenAsync(request.Content, image, request.Http.RequestAborted);
        if (found is null)
        {
            return Answer.Missing(request.Content.Path, "this node does not hold it");
        }

        var refusal = isManifest ? await DescribeAsync(request, found, image) : null;
        return refusal ?? Answer.Of(await sender.SendAsync(request, found));
    }

    protected override void AddErrorHeaders(MirrorRequest request)
    {
        if (request.IsHead && withheld.Contains(request.Content))
        {
            request.Response.Headers[NameHeaders.Withheld] = "true";
        }
    }

    /// <summary>Runs as late as possible: only a peer that gets the manifest goes on to report it.</summary>
    private Task TakeReportStepAsync(MirrorRequest request, ReportStep step)
    {
        if (request.Response.StatusCode == StatusCodes.Status200OK && lastPulls.Take(request.Content, step) is { } age)
        {
            LastPullHeader.Write(request.Response, age);
        }

        return Task.CompletedTask;
    }

    /// <summary>Sets the headers that tell a peer about a manifest's name. Returns the refusal if that peer may not have it.</summary>
    private async Task<Answer?> DescribeAsync(MirrorRequest request, LocalBlob found, ImageState? image)
    {
        var hasName = request.Content.Digest is null
            || await local.HasNameAsync(request.Content, found.Digest, request.Http.RequestAborted);
        if (grants.Check(request, found.Digest, hasName) is { } refusal)
        {
            return refusal;
        }

        request.Response.Headers[NameHeaders.HasName] = hasName ? "true" : "false";
        if (image is not null)
        {
            var architecture = request.Http.Request.Headers[TagVersion.RequestHeader].ToString();
            var version = localTags.Describe(image, found.Digest, architecture);
            request.Response.Headers[TagVersion.ResponseHeader] = version.HeaderValue;
        }

        return null;
    }
}
