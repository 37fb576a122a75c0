using Peili.Containerd;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>
/// Lets a healthy registry apply its policies to the download of a manifest. Harbor resolves the name of a vulnerable image, and refuses
/// only the manifest of the platform. So that manifest is probed, by a HEAD request, which Docker Hub does not count.
/// </summary>
internal sealed class ManifestCheck(
    AgentOptions options,
    Holdings holdings,
    KnownRegistries known,
    ProbePermits permits,
    CredentialChallenge challenge,
    RegistryHealth health,
    TimeProvider time) : IDisposable
{
    private const int MaxEntries = 256;

    private readonly ExpiringMap<string, bool> _resolvedByNodes = new(MaxEntries, ProbeTiming.CredentialsLifetime, time);

    /// <summary>
    /// The downloads that passed the check at the referral. containerd may queue for a slot before it asks the agent itself.
    /// An entry counts once.
    /// </summary>
    private readonly ExpiringMap<(string Manifest, Guid Credentials), bool> _passed = new(MaxEntries, ProbeTiming.Expiry, time);

    /// <summary>Returns true for containerd's download of a manifest.</summary>
    public static bool IsDownload(HttpRequest request, ContentRequest content) =>
        content is { Digest: not null, Registry: not null, Path.Kind: ContentKind.Manifest }
        && HttpMethods.IsGet(request.Method) && RegistryAccess.IsContainerd(request);

    /// <summary>Records who has resolved the last pull of a repository.</summary>
    public void OnResolution(ContentRequest question, bool byNodes)
    {
        if (byNodes)
        {
            _resolvedByNodes.Set(question.QualifiedRepository, true);
        }
        else
        {
            _resolvedByNodes.Remove(question.QualifiedRepository);
        }
    }

    /// <summary>Returns true if the registry is to see this download, so that it counts as a pull there.</summary>
    public bool IsReported(ContentRequest content) =>
        ImageName.IsInAny(options.Upstream.ReportPulls, content.QualifiedRepository)
        && !_resolvedByNodes.Contains(content.QualifiedRepository) && !health.Read(content.Registry!).IsDownForAll;

    /// <summary>
    /// Returns the registry's refusal of a download; null if there is none, or if the challenge has been set as the response.
    /// </summary>
    public async Task<HostAnswer?> FindRefusalAsync(HttpContext http, ContentRequest content, PullStage stage)
    {
        var registry = content.Registry!;
        if (!options.UsesGrants || IsForIndex(http.Request) || health.Read(registry).IsDownForAll)
        {
            return null;
        }

        // A known registry may be probed for any name, so a silent holder need not delay the pull.
        var isPermitted = stage != PullStage.Referral && known.Contains(registry);
        var isHeld = isPermitted
            ? await holdings.ExistsAsync(content, http.RequestAborted)
            : await holdings.FindAsync(content, isLastChance: false, http.RequestAborted) == Holding.Named;
        if (!isHeld || challenge.ReadOrChallenge(http) is not { } credentials)
        {
            return null;
        }

        var download = (content.QualifiedName, credentials.Fingerprint);
        var hasPassed = _passed.Remove(download);
        if (hasPassed && stage != PullStage.Referral)
        {
            return null;
        }

        if (!isPermitted && !permits.TryAcquire(registry, Holding.Named, stage))
        {
            return null;
        }

        var request = new ProbeRequest(registry, content.Path) { Credentials = credentials, Purpose = ProbePurpose.Download };
        var answer = await health.ProbeAsync(request, ProbeReuse.SameRequest, ProbeWait.UntilSilent, http.RequestAborted);
        if (stage == PullStage.Referral && answer is { Outcome: HostOutcome.Found })
        {
            _passed.Set(download, true);
        }

        var isRefusal = answer is { Outcome: HostOutcome.Refused, Status: not (null or 405), IsTentative: false };

        // The pull has been resolved. So a 401 to no credentials only shows that containerd keeps them from the agent.
        return isRefusal && (credentials.HasSecret || answer!.Status != 401) ? answer : null;
    }

    public void Dispose()
    {
        _resolvedByNodes.Dispose();
        _passed.Dispose();
    }

    /// <summary>containerd names the media type that it expects first. The resolution has already asked for the index.</summary>
    private static bool IsForIndex(HttpRequest request) =>
        request.Headers.Accept.ToString().Split(',')[0].Trim() is MediaTypes.OciIndex or MediaTypes.DockerManifestList;
}
