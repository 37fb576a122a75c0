using Peili.Containerd.Hosts;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>The agent's side of one pull of a <see cref="ContainerdProbe"/>.</summary>
/// <param name="url">The URL that containerd is redirected to.</param>
/// <param name="onSent">Called at each redirect.</param>
internal sealed class ProbePull(string url, Action onSent)
{
    /// <summary>The probe cancels its pull long before this.</summary>
    private static readonly TimeSpan s_maxHold = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<HostAnswer> _resolved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _wasRedirected;
    private volatile bool _wasRepeated;
    private volatile bool _wasDownloaded;

    /// <summary>The URL that containerd is redirected to.</summary>
    public string Url => url;

    /// <summary>True if containerd has asked the agent. Otherwise the pull's error is not about the host.</summary>
    public bool WasRedirected => _wasRedirected;

    /// <summary>Completes if the host accepts the HEAD request.</summary>
    public Task<HostAnswer> Resolved => _resolved.Task;

    /// <summary>What the result is for.</summary>
    public ProbePurpose Purpose { get; init; }

    /// <summary>Returns what the pull's error shows about the host.</summary>
    /// <remarks>
    /// containerd repeats a HEAD as a GET after 405, after a response without a length, and from 2.3.3 on also after 403. The agent aborts
    /// that GET. Only after 403 does containerd then still report the host's status. The download of a report fails even if the host
    /// sends the manifest, because that does not have the marker's digest.
    /// </remarks>
    public HostAnswer? Judge(HostAnswer? error) =>
        (_wasRepeated && error?.Status != 403) || (_wasDownloaded && error is null) ? Found(isManifest: false) : error;

    /// <summary>Records that containerd has accepted the host's response, but has not asked for the content yet.</summary>
    public void Accept(bool isManifest) => _resolved.TrySetResult(Found(isManifest));

    /// <summary>Answers one of containerd's requests.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        var request = http.Request;

        // Only a grant is worth repeating the resolution by a GET, which registries count.
        var isGet = HttpMethods.IsGet(request.Method) && _wasRedirected;
        var isRepetition = isGet && IsResolution(request);
        if (isGet && Purpose == ProbePurpose.Report)
        {
            _wasDownloaded = true;
            if (TryRedirect(http))
            {
                return;
            }
        }
        else if (isRepetition && Purpose != ProbePurpose.Grant)
        {
            _wasRepeated = true;
        }
        else if (isGet && !isRepetition)
        {
            // Without a response containerd does not go on to another host before the pull is cancelled.
            _resolved.TrySetResult(Judge(request));
            await Task.Delay(s_maxHold, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (TryRedirect(http))
        {
            return;
        }

        // On containerd 2 any status would outrank the host's connection error; a second connection error does not.
        http.Abort();
    }

    private static bool IsResolution(HttpRequest request)
    {
        var accept = request.Headers.Accept.ToString();
        return accept.Contains(MediaTypes.OciIndex, StringComparison.Ordinal)
            && accept.Contains(MediaTypes.OciManifest, StringComparison.Ordinal);
    }

    private bool TryRedirect(HttpContext http)
    {
        if (!http.Request.Path.Value!.Contains("/manifests/sha256:", StringComparison.Ordinal)
            || http.Request.Headers.ContainsKey(RegistrySecretFile.HeaderName))
        {
            return false;
        }

        _wasRedirected = true;
        onSent();
        http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        http.Response.ContentLength = 0;
        http.Response.Headers.Location = url;

        // Go repeats a request on a reused connection if the agent aborts it.
        http.Response.Headers.Connection = "close";
        return true;
    }

    /// <summary>containerd asks for the content with the media type of the host's response.</summary>
    private HostAnswer Judge(HttpRequest request)
    {
        var type = request.Headers.Accept.ToString().Split(',')[0].Trim();

        // containerd takes text/plain for a manifest of schema 1.
        var isManifest = MediaTypes.IsManifest(type) && type != MediaTypes.DockerManifestV1Signed;
        return RegistryClient.IsHtml(type)
            ? new HostAnswer(HostOutcome.NotARegistry, $"{url}: a web page")
            : Found(isManifest);
    }

    private HostAnswer Found(bool isManifest) => new(HostOutcome.Found, url) { MayBePage = !isManifest, IsProof = isManifest };
}
