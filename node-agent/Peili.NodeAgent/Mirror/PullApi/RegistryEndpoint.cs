using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Mirror.PullApi.Clients;
using Peili.NodeAgent.Mirror.PullApi.Lists;
using Peili.NodeAgent.Mirror.Upstream;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>The pull API for this node's containerd, and for other clients on this node.</summary>
internal sealed class RegistryEndpoint(
    RegistryPolicy policy,
    ListEndpoint lists,
    RequestCounters requests,
    RegistryAccess access,
    RegistryGate gate,
    KnownRegistries known,
    ProbeLog probes,
    NameResolution names,
    LeftRequests left,
    NamedPulls named,
    ContainerdAnswers containerd,
    TagSelection tags,
    PullRetries retries,
    RefusalCheck refusals,
    PulledManifests pulled,
    LocalContent local,
    BlobSender sender,
    BlobRelay relay,
    TransferStatistics statistics,
    TimeProvider time,
    ILogger<RegistryEndpoint> logger) : PullEndpoint(Listener.Registry, policy, lists, requests, time, logger)
{
    protected override async ValueTask<RegistryError?> AuthorizeAsync(HttpContext http)
    {
        var isAllowed = await gate.AdmitsAsync(http);
        probes.See(http.Request.Path.Value ?? string.Empty, isAllowed);
        return isAllowed ? null : gate.Refuse(http);
    }

    /// <summary>containerd names the registry in the query, and other clients name it in the path.</summary>
    protected override ContentRequest Name(HttpRequest request, RegistryPath path, string? registry)
    {
        if (registry is null && NamedRegistry.TrySplit(path.Repository, out var host, out var repository))
        {
            return new ContentRequest(path with { Repository = repository }, host);
        }

        if (registry is not null && access.HasSecret(request))
        {
            known.Add(registry);
        }

        return new ContentRequest(path, registry);
    }

    protected override bool TryReplaceError(MirrorRequest request, Answer answer)
    {
        if (answer.Outcome == RequestOutcome.Miss)
        {
            return containerd.TryExplainMiss(request);
        }

        // The agent does not ask the registry about an image that it does not mirror.
        if (request is { IsHead: true, IsNamed: false, Content.Registry: { } registry }
            && !IsMirrored(request.Content) && containerd.NotFoundHidesErrors(request.Http.Request))
        {
            ContainerdAnswers.Defer(request.Http, $"this image is not mirrored, and {registry} has refused the pull, or did not respond");
            return true;
        }

        return false;
    }

    /// <remarks>
    /// <code>
    /// 0. Send containerd on if the agent is short of CPU. Steps 1 and 4 keep watching for that.
    /// 1. Resolve the name, or check the download of a manifest. A challenge ends the request here, because containerd repeats it.
    /// 2. Follow the pull. That comes before the answer of step 1, because a pull from the registry is a pull too.
    /// 3. In an outage, choose among the digests that a tag has on the nodes.
    /// 4. Send this node's copy, or else another node's: see BlobRelay.SendAsync.
    /// </code>
    /// </remarks>
    protected override async Task<Answer> AnswerAsync(MirrorRequest request)
    {
        if (ProbeLog.IsProbe(request.Content.Path.Repository))
        {
            return Answer.Missing(request.Content.Path, "this name belongs to peili-agent check --probe");
        }

        request = left.Mark(NameResolution.Read(request));
        if (named.RefusePod(request) is { } misnamed)
        {
            return misnamed;
        }

        if (await left.TryLeaveAsync(request) is { } sentOn)
        {
            return sentOn;
        }

        var decision = request.IsNamed ? await named.ResolveAsync(request) : await left.DecideAsync(request);
        request = decision.Request;
        if (decision.Answer is { } ending && (ending.IsChallenge || request.IsNamed))
        {
            return ending;
        }

        await FollowPullAsync(request);
        if (decision.Answer is { } answer)
        {
            return answer;
        }

        using var found = await local.OpenAsync(request.Content, request.Http.RequestAborted);
        return names.IsTagInOutage(request) ? await SendSelectedAsync(request, found) : await SendAsync(request, found);
    }

    /// <summary>Sends the best version of a tag that a node delivers.</summary>
    private async Task<Answer> SendSelectedAsync(MirrorRequest request, LocalBlob? found)
    {
        var deadlineStart = containerd.HasDeadline(request.Http.Request) ? request.Asked : (long?)null;
        Answer? miss = null;
        await foreach (var selected in tags.SelectAsync(request.Content, deadlineStart, request.Http.RequestAborted))
        {
            if (selected == found?.Digest)
            {
                return await SendAsync(request, found);
            }

            var byDigest = request with { Content = request.Content.At(selected) };
            using var other = await local.OpenAsync(byDigest.Content, request.Http.RequestAborted);
            var answer = await SendAsync(byDigest, other);
            if (answer.Outcome != RequestOutcome.Miss)
            {
                return answer;
            }

            miss = answer;
        }

        return miss ?? await SendAsync(request, found);
    }

    private async Task FollowPullAsync(MirrorRequest request)
    {
        var isResolution = request.Content.Path.Kind == ContentKind.Manifest && (request.IsHead || request.Content.Digest is null);
        if (isResolution)
        {
            retries.OnResolution(request.Content);
        }

        await refusals.WaitForRefusedAsync(request);
        if (!request.IsHead && !request.IsNamed)
        {
            await pulled.OnRequestAsync(request.Content);
        }
    }

    private async Task<Answer> SendAsync(MirrorRequest request, LocalBlob? found)
    {
        if (found is not null)
        {
            var isApproved = request.ApproveAsync is not { } approveAsync || await approveAsync(null);
            return Answer.Of(isApproved ? await sender.SendAsync(request, found) : TransferOutcome.Declined);
        }

        var outcome = await relay.SendAsync(request);
        if (outcome != TransferOutcome.NotFound)
        {
            return Answer.Of(outcome);
        }

        statistics.CountMiss(request);
        names.OnMiss(request);
        return Answer.Missing(request.Content.Path, "no node of this cluster holds it");
    }
}
