using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// Redirects each step of containerd's name resolution to the registry, unless the cluster has to answer. Never a download.
/// </summary>
internal sealed class ReferralEndpoint(
    Referrals referrals, ResolutionPolicy resolution, RegistryHealth health, LocalContent local, PeerOpener peers,
    PullRetries retries, AdoptedTags adopted, RequestCounters requests)
{
    private const int MaxReasonLength = 300;

    /// <summary>Answers one request. After any error containerd asks the agent itself.</summary>
    /// <param name="http">The request.</param>
    /// <param name="path">What it asks for, without <see cref="Referrals.Path"/>.</param>
    public async Task HandleAsync(HttpContext http, string path)
    {
        http.Response.ContentLength = 0;
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        if (Read(http, path) is not { } question)
        {
            return;
        }

        var isHead = HttpMethods.IsHead(http.Request.Method);
        if (!isHead && !Referrals.IsResolution(http.Request))
        {
            // If no host delivers a download, containerd reports the error of the first one, which is this one.
            if (health.OutageOf(question.Registry!) is { } outage)
            {
                Fail(http, StatusCodes.Status502BadGateway, $"{question.Registry} failed: {outage.Failure.Message}");
            }

            return;
        }

        if (isHead)
        {
            retries.OnResolution(question);
        }

        // A GET repeats a HEAD that the registry has answered without digest or length, or with 405.
        if (referrals.Find(question) is not { } url || (isHead && await IsClustersAsync(question, http.RequestAborted)))
        {
            return;
        }

        requests.Count(Listener.Registry, question.Digest is null ? RequestKind.Tag : RequestKind.Manifest, RequestOutcome.LeftToUpstream);
        if (isHead && health.OutageOf(question.Registry!) is { IsGeneral: true, Failure.Outcome: HostOutcome.Timeout })
        {
            // containerd is going to wait for the registry anyway, once.
            Fail(http, StatusCodes.Status504GatewayTimeout, $"{question.Registry} does not answer");
            return;
        }

        adopted.Release(question.QualifiedName);
        Referrals.Redirect(http.Response, url);
    }

    /// <summary>containerd puts the status line into the pull's error.</summary>
    private static void Fail(HttpContext http, int status, string reason)
    {
        http.Response.StatusCode = status;
        http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase =
            string.Concat(reason.Take(MaxReasonLength).Select(character => character is >= ' ' and <= '~' ? character : '?'));
    }

    private static ContentRequest? Read(HttpContext http, string path) =>
        (HttpMethods.IsHead(http.Request.Method) || HttpMethods.IsGet(http.Request.Method))
        && !path.StartsWith($"/v2/{ProbeLog.Prefix}", StringComparison.Ordinal) && RegistryPath.TryParse(path, out var parsed, out _)
        && (string?)http.Request.Query["ns"] is { Length: > 0 } registry && RegistryName.IsValid(registry)
            ? new ContentRequest(parsed, registry)
            : null;

    private async Task<bool> IsClustersAsync(ContentRequest question, CancellationToken cancellationToken)
    {
        // A digest is looked for among the blobs only when nobody had the manifest.
        if (question.Path.Kind == ContentKind.Blob || !resolution.NodesResolve(RegistryVerdict.Outage, question) || IsRateLimited(question))
        {
            return false;
        }

        using var found = await local.OpenAsync(question, cancellationToken);
        if (found is null && (await peers.LocateAsync(question, cancellationToken)).Count == 0)
        {
            return false;
        }

        // This request has no secret, so it cannot have an unknown registry probed. containerd's next request can.
        return !resolution.MayProbe(question)
            || (await resolution.IsOutageAsync(question, isSuspect: false, cancellationToken) && !IsRateLimited(question));
    }

    /// <summary>A probe is anonymous, and the pull's credentials may have a higher limit. If they do not, containerd comes back.</summary>
    private bool IsRateLimited(ContentRequest question) => health.OutageOf(question.Registry!)?.Failure.Outcome == HostOutcome.RateLimited;
}
