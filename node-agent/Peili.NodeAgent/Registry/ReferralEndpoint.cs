using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.NodeSetup;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// Redirects each step of containerd's name resolution to the registry, unless the cluster has to answer. Never a download.
/// </summary>
internal sealed class ReferralEndpoint(
    Referrals referrals,
    RegistryPolicy policy,
    CredentialChallenge challenge,
    Resolver resolver,
    ManifestCheck manifests,
    RegistryHealth health,
    FailedLogins logins,
    SilentMirrors mirrors,
    KeptImages kept,
    LoadedNames loaded,
    PullRetries retries,
    AdoptedTags adopted,
    RequestCounters requests)
{
    /// <summary>Answers one request. After any error containerd asks the agent itself.</summary>
    /// <param name="http">The request.</param>
    /// <param name="path">What it asks for, without <see cref="Referrals.Path"/>.</param>
    public async Task HandleAsync(HttpContext http, string path)
    {
        http.Response.ContentLength = 0;
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        if (Read(http, path) is not { } question || loaded.HasNoRegistry(question))
        {
            return;
        }

        var isHead = HttpMethods.IsHead(http.Request.Method);
        if (!isHead && !Referrals.IsResolution(http.Request))
        {
            await ExplainDownloadAsync(http, question);
        }
        else if (referrals.Find(question) is not { } url)
        {
            Pass(http, question);
        }
        else if (isHead && policy.Check(question) is null)
        {
            await ResolveAsync(http, question, url);
        }
        else
        {
            // A GET repeats a HEAD that the registry has answered without digest or length, or with 405.
            Redirect(http, question, url);
        }
    }

    /// <summary>containerd puts the status line into the pull's error.</summary>
    private static void Fail(HttpContext http, int status, string reason)
    {
        http.Response.StatusCode = status;
        http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = RegistryResponses.ToHeaderText(reason);
    }

    private static ContentRequest? Read(HttpContext http, string path) =>
        (HttpMethods.IsHead(http.Request.Method) || HttpMethods.IsGet(http.Request.Method))
        && !path.StartsWith($"/v2/{ProbeLog.Prefix}", StringComparison.Ordinal) && RegistryPath.TryParse(path, out var parsed, out _)
        && (string?)http.Request.Query["ns"] is { Length: > 0 } registry && RegistryName.IsValid(registry)
            ? new ContentRequest(parsed, registry)
            : null;

    /// <summary>If no host delivers a download, containerd reports the error of the first one, which is this one.</summary>
    private async Task ExplainDownloadAsync(HttpContext http, ContentRequest content)
    {
        if (ManifestCheck.IsDownload(http.Request, content)
            && await manifests.FindRefusalAsync(http, content, PullStage.Referral) is { } refusal)
        {
            Fail(http, StatusCodes.Status403Forbidden, $"{content.Registry} refuses it: {refusal.Message}");
        }
        else if (!CredentialChallenge.IsSet(http) && health.Read(content.Registry!).Outage is { } outage)
        {
            Fail(http, StatusCodes.Status502BadGateway, $"{content.Registry} failed: {outage.Failure.Message}");
        }
    }

    private async Task ResolveAsync(HttpContext http, ContentRequest question, string url)
    {
        if (challenge.ReadOrChallenge(http) is not { } credentials)
        {
            return;
        }

        retries.OnResolution(question);
        var request = new ProbeRequest(question.Registry!, question.Path) { Credentials = credentials };

        // A digest is looked for among the blobs only when nobody had the manifest.
        var (outcome, answer) = question.Path.Kind == ContentKind.Blob
            ? new Resolution(ResolutionOutcome.NotHeld)
            : await resolver.ResolveAsync(question, credentials, PullStage.Referral, http.RequestAborted);

        // containerd may have credentials that only the registry gets, with a higher limit. If it has none, it comes back.
        var mayHaveHigherLimit = answer is { Outcome: HostOutcome.RateLimited } && !credentials.HasSecret;
        if (outcome == ResolutionOutcome.Deferred || (outcome == ResolutionOutcome.Nodes && !mayHaveHigherLimit))
        {
            Pass(http, question);
        }
        else if (answer is null)
        {
            await RedirectUnprobedAsync(http, question, request, url);
        }
        else if (answer.Outcome == HostOutcome.Refused && (credentials.HasSecret || !answer.IsFromFirstHost))
        {
            Deny(http, question, answer.Message);
        }
        else if (answer.Outcome == HostOutcome.Timeout)
        {
            TimeOut(http, question, $"{question.Registry} does not answer");
        }
        else if (answer.IsFromFirstHost || answer.IsOutage)
        {
            Redirect(http, question, url);
        }
        else
        {
            // The first host has failed the probe, and containerd is going to ask it anyway.
            Count(question);
            Pass(http, question);
        }
    }

    private async Task RedirectUnprobedAsync(HttpContext http, ContentRequest question, ProbeRequest request, string url)
    {
        var outage = health.Read(request.Registry).Outage;
        if (outage is { IsGeneral: true, Failure.Outcome: HostOutcome.Timeout })
        {
            TimeOut(http, question, $"{question.Registry} does not answer");
        }
        else if (outage is null && logins.IsInDoubt(request))
        {
            Deny(http, question, $"{question.Registry} refused these credentials less than a minute ago");
        }
        else if (await mirrors.IsFirstSilentAsync(request, http.RequestAborted))
        {
            TimeOut(http, question, $"the first mirror of {question.Registry} does not answer");
        }
        else if (outage is null && !logins.TryRedirect(request))
        {
            Deny(http, question, $"{question.Registry} may have refused these credentials; see the error of the pull before this one");
        }
        else
        {
            Redirect(http, question, url);
        }
    }

    private void Redirect(HttpContext http, ContentRequest question, string url)
    {
        Count(question);
        adopted.Release(question.QualifiedName);
        Referrals.Redirect(http.Response, url);
    }

    /// <summary>containerd is going to wait for the host anyway, once.</summary>
    private void TimeOut(HttpContext http, ContentRequest question, string reason)
    {
        Count(question);
        Fail(http, StatusCodes.Status504GatewayTimeout, reason);
    }

    /// <summary>A redirect would cost another failed login. containerd 1 reports the registry's own error after a 404.</summary>
    private void Deny(HttpContext http, ContentRequest question, string reason)
    {
        Count(question);
        if (referrals.NotFoundHidesErrors)
        {
            CredentialChallenge.Deny(http, reason);
        }
    }

    /// <summary>Sends containerd to its next host. The operator would take "not found" for the deletion of a watched image.</summary>
    private void Pass(HttpContext http, ContentRequest question)
    {
        if (referrals.NotFoundHidesErrors && kept.IsWatched(question))
        {
            http.Abort();
        }
    }

    private void Count(ContentRequest question) =>
        requests.Count(Listener.Registry, question.Digest is null ? RequestKind.Tag : RequestKind.Manifest, RequestOutcome.LeftToUpstream);
}
