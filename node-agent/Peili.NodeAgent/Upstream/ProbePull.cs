using Peili.Containerd;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Upstream;

/// <summary>The agent's side of one pull of a <see cref="ContainerdProbe"/>.</summary>
/// <param name="url">The URL that containerd is redirected to.</param>
/// <param name="onSent">Called at each redirect.</param>
internal sealed class ProbePull(string url, Action onSent)
{
    /// <summary>The probe cancels its pull long before this.</summary>
    private static readonly TimeSpan s_maxHold = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<HostAnswer> _resolved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _wasRedirected;

    /// <summary>The URL that containerd is redirected to.</summary>
    public string Url => url;

    /// <summary>True if containerd has asked the agent. Otherwise the pull's error is not about the host.</summary>
    public bool WasRedirected => _wasRedirected;

    /// <summary>Completes if the host accepts the HEAD request.</summary>
    public Task<HostAnswer> Resolved => _resolved.Task;

    /// <summary>What the result is for.</summary>
    public ProbePurpose Purpose { get; init; }

    /// <summary>Records that containerd has accepted the host's response, but has not asked for the content yet.</summary>
    public void Accept(bool isManifest) => _resolved.TrySetResult(Found(isManifest));

    /// <summary>Answers one of containerd's requests.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        var request = http.Request;

        // A GET of the resolution follows a HEAD that got 405 or no length. Only a grant is worth a request that registries count.
        var isFollowed = Purpose == ProbePurpose.Grant && Referrals.IsResolution(request);
        if (HttpMethods.IsGet(request.Method) && _wasRedirected && !isFollowed)
        {
            // Without a response containerd does not go on to another host before the pull is cancelled.
            _resolved.TrySetResult(Judge(request));
            await Task.Delay(s_maxHold, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (request.Path.Value!.Contains("/manifests/sha256:", StringComparison.Ordinal)
            && !request.Headers.ContainsKey(RegistrySecretFile.HeaderName))
        {
            _wasRedirected = true;
            onSent();
            Referrals.Redirect(http.Response, url);
            return;
        }

        // On containerd 2 any status would outrank the host's connection error; a second connection error does not.
        http.Abort();
    }

    /// <summary>containerd asks for the content with the media type of the host's response.</summary>
    private HostAnswer Judge(HttpRequest request)
    {
        var type = request.Headers.Accept.ToString().Split(',')[0].Trim();

        // containerd takes text/plain for a manifest of schema 1.
        var isManifest = !Referrals.IsResolution(request) && MediaTypes.IsManifest(type) && type != MediaTypes.DockerManifestV1Signed;
        return RegistryClient.IsHtml(type)
            ? new HostAnswer(HostOutcome.NotARegistry, $"{url}: a web page")
            : Found(isManifest);
    }

    private HostAnswer Found(bool isManifest) => new(HostOutcome.Found, url) { MayBePage = !isManifest, IsProof = isManifest };
}
