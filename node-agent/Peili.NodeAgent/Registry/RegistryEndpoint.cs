using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Registry.Lists;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Transfers;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>The pull API for this node's containerd, and for other clients on this node.</summary>
internal sealed class RegistryEndpoint(
    RegistryPolicy policy,
    ListEndpoint lists,
    RequestCounters requests,
    RegistryAccess access,
    KnownRegistries known,
    ProbeLog probes,
    NameResolution names,
    NamedPulls named,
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
    protected override RegistryError? Authorize(HttpContext http)
    {
        var isAllowed = access.Allows(http.Request);
        probes.See(http.Request.Path.Value ?? string.Empty, isAllowed);
        if (isAllowed)
        {
            return null;
        }

        if (RegistryAccess.MayAskForPassword(http.Request))
        {
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"peili-agent\"";
            return RegistryError.Unauthorized();
        }

        return RegistryError.NotFound("this mirror serves only the containerd of this node (--registry-auth)");
    }

    /// <summary>containerd names the registry in the query, and other clients name it in the path.</summary>
    protected override ContentRequest Name(RegistryPath path, string? registry)
    {
        if (registry is null && NamedRegistry.TrySplit(path.Repository, out var host, out var repository))
        {
            return new ContentRequest(path with { Repository = repository }, host);
        }

        if (registry is not null && access.Secret is not null)
        {
            known.Add(registry);
        }

        return new ContentRequest(path, registry);
    }

    protected override bool WouldHideError(MirrorRequest request) => names.WouldHideError(request);

    /// <remarks>
    /// <code>
    /// 1. Resolve the name of a client that is not containerd. It has no next host that could.
    /// 2. Decide whether the registry has to answer. A challenge ends the request here, because containerd repeats it.
    /// 3. Follow the pull. That comes before the 404 of step 2, because a pull from the registry is a pull too.
    /// 4. In an outage, choose among the digests that a tag has on the nodes.
    /// 5. Send this node's copy, or else another node's: see BlobRelay.SendAsync.
    /// </code>
    /// </remarks>
    protected override async Task<Answer> AnswerAsync(MirrorRequest request)
    {
        request = names.Read(request);
        if (named.RefusePod(request) is { } misnamed)
        {
            return misnamed;
        }

        if (request.IsNamed)
        {
            (request, var refusal) = await named.ResolveAsync(request);
            if (refusal is { } refused)
            {
                return refused;
            }
        }

        var left = await names.LeaveAsync(request);
        if (CredentialChallenge.IsSet(request.Http))
        {
            return new Answer(RequestOutcome.Refused);
        }

        await FollowPullAsync(request);
        if (left is not null)
        {
            return left.Value;
        }

        using var found = await local.OpenAsync(request.Content, request.Http.RequestAborted);
        if (names.IsTagInOutage(request)
            && await tags.SelectAsync(request.Content, found?.Digest, request.Http.RequestAborted) is { } selected
            && selected != found?.Digest)
        {
            request = request with { Content = request.Content.At(selected) };
            using var other = await local.OpenAsync(request.Content, request.Http.RequestAborted);
            return await SendAsync(request, other);
        }

        return await SendAsync(request, found);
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
            return Answer.Of(await sender.SendAsync(request, found));
        }

        var outcome = await relay.SendAsync(request);
        if (outcome != TransferOutcome.NotFound)
        {
            return Answer.Of(outcome);
        }

        statistics.CountMiss(request);
        return Answer.Missing(request.Content.Path, "no node of this cluster holds it");
    }
}
