using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// Has containerd ask the registry what a name means before it asks the agent: from its own place, through its own proxies, with its own
/// credentials.
/// hosts.toml of every registry cannot name the registry, so its first host is a path of the agent that redirects there. containerd follows with the certificates
/// and headers of the host that it asked, so that one has those of the host it leads to. Without that containerd 2 would
/// report whatever the registry refuses as "not found": that is how the agent leaves a question to the next host, and it outranks other errors.
/// If containerd comes back, the agent also knows that the registry failed or refused. containerd 1.6 would name the agent in its errors.
/// </summary>
/// <remarks>The host has no secret: containerd passes the headers of a redirected request on, and those of a host to the registry's token server.</remarks>
internal sealed class Referrals(AgentOptions options, RegistryAccess access, ImageStoreWatcher containerd, UpstreamRoutes routes)
{
    /// <summary>What the path begins with.</summary>
    public const string Path = HostsTarget.ReferralPath;

    /// <summary>Whether hosts.toml is to have that host.</summary>
    public bool IsOn =>
        options is { HostsDirectory: not null, ResolveTags: not TagResolution.Always, Hosts: { Agent: true, Upstream: true } }
        && access.Secret is not null
        && Release is { ReportsRedirectTarget: true };

    /// <summary>True if containerd reports any host's 404 in place of another host's connection, TLS or token error.</summary>
    public bool NotFoundHidesErrors => Release is { NotFoundHidesErrors: true };

    private ReleaseNumber? Release => ReleaseNumber.TryParse(containerd.State.Version?.Version, out var release) ? release : null;

    /// <summary>
    /// Returns true if containerd resolves a name: it then accepts several types of manifests, and in a download only one.
    /// </summary>
    public static bool IsResolution(HttpRequest request) => request.Headers.Accept.ToString() is var accept
        && accept.Contains(MediaTypes.OciIndex, StringComparison.Ordinal)
        && accept.Contains(MediaTypes.OciManifest, StringComparison.Ordinal);

    /// <summary>Sends containerd to a URL.</summary>
    public static void Redirect(HttpResponse response, string url)
    {
        response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        response.ContentLength = 0;
        response.Headers.Location = url;

        // Go repeats a request on a reused connection if the agent aborts it.
        response.Headers.Connection = "close";
    }

    /// <summary>
    /// Where containerd is sent with a question: to the first host that it asks after the agent. Only that one's error counts. Null when it finds the way by
    /// itself, because hosts.toml has no such host, or one with other settings.
    /// </summary>
    public string? Find(ContentRequest question) => IsOn && question.Registry is { } registry
        ? routes.FindReferred(registry, isForTag: question.Digest is null)?.UrlOf(question.Path, registry)
        : null;
}
