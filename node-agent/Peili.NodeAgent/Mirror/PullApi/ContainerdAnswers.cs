using Microsoft.AspNetCore.Http.Features;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Sends containerd on to its next host, so that a pull which fails there still reports the registry's reason.</summary>
/// <remarks>
/// containerd 1 ignores a 404 when it resolves a name. containerd 2 reports the first error of the highest rank: a status, then a 404, then
/// a failed connection or login. So the agent fails in the lowest rank, and has to supply the words if the registry fails there too.
/// </remarks>
internal sealed class ContainerdAnswers(ImageStoreWatcher containerd, RegistryHealth health)
{
    /// <summary>Returns true if a 404 to this client would hide the registry's error.</summary>
    public bool NotFoundHidesErrors(HttpRequest request) => RegistryAccess.IsContainerd(request)
        && ReleaseNumber.TryParse(containerd.State.Version?.Version, out var release) && release.NotFoundHidesErrors;

    /// <summary>Returns true if this client gives up on a response that takes too long.</summary>
    public bool HasDeadline(HttpRequest request) => RegistryAccess.IsContainerd(request)
        && ReleaseNumber.TryParse(containerd.State.Version?.Version, out var release) && PullBehavior.HasHeaderTimeout(release);

    /// <summary>Fails a request in the lowest rank, by a redirect that nobody can follow. containerd quotes it in the error.</summary>
    public static void Defer(HttpContext http, string reason)
    {
        var text = RegistryResponses.ToHeaderText(reason).Replace('"', '\'').Replace('#', '?').Replace('%', '?');
        http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        http.Response.ContentLength = 0;
        http.Response.Headers.Location = $"peili-agent: {text}";
    }

    /// <summary>Fails a request with a status line, which containerd puts into the pull's error.</summary>
    public static void Fail(HttpContext http, int status, string reason)
    {
        http.Response.StatusCode = status;
        http.Response.ContentLength = 0;
        http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = RegistryResponses.ToHeaderText(reason);
    }

    /// <summary>Leaves a resolution to the registry, for a client whose error a 404 would hide.</summary>
    /// <param name="http">The request.</param>
    /// <param name="resolution">Its resolution.</param>
    /// <param name="mayDeny">True if containerd has just logged in for this request. Otherwise it would repeat a denied one.</param>
    public static void Leave(HttpContext http, Resolution resolution, bool mayDeny)
    {
        var registry = resolution.Content.Registry;
        var answer = resolution.Answer;
        if (answer is { IsOutage: true } && (answer.Status is null || answer.IsFromLogin))
        {
            Fail(http, StatusCodes.Status502BadGateway, $"{registry} failed: {answer.Message}");
        }
        else if (answer is { Outcome: HostOutcome.Refused, Status: 401 or 403 } && mayDeny)
        {
            CredentialChallenge.Deny(http, answer.Message);
        }
        else if (answer is { Outcome: HostOutcome.Refused })
        {
            Defer(http, $"{registry} refuses the pull: {answer.Message}");
        }
        else
        {
            Defer(http, $"{registry} has refused the pull, or did not respond");
        }
    }

    /// <summary>If no host delivers a download, containerd reports the agent's error. Returns false if the agent knows no reason.</summary>
    public bool TryExplainMiss(MirrorRequest request)
    {
        if (request is not { IsHead: false, IsNamed: false, Content: { Digest: not null, Registry: { } registry } }
            || !RegistryAccess.IsContainerd(request.Http.Request) || health.Read(registry).Outage is not { } outage)
        {
            return false;
        }

        Fail(request.Http, StatusCodes.Status502BadGateway, $"{registry} failed: {outage.Failure.Message}");
        return true;
    }
}
