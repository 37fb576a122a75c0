using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Lets a healthy registry apply its policies to the download of a manifest. Harbor resolves the name of a vulnerable image, and refuses
/// only the manifest of the platform. So that manifest costs one HEAD request, which Docker Hub does not count.
/// </summary>
internal sealed class ManifestCheck(
    AgentOptions options,
    IHoldings holdings,
    KnownRegistries known,
    RegistryHealth health,
    Logins logins,
    GrantWriter grants,
    RecentResolutions recent)
{
    /// <summary>Returns true if an answer forbids the download of a manifest.</summary>
    /// <remarks>The pull has been resolved. So a 401 to no credentials only shows that containerd keeps them from the agent.</remarks>
    public static bool IsRefusal(HostAnswer? answer, PullCredentials credentials) =>
        answer is { Outcome: HostOutcome.Refused, Status: not (null or 405), IsTentative: false }
        && (credentials.HasSecret || answer.Status != 401);

    /// <summary>Records that containerd downloads a manifest, so that some pull of the repository has been resolved.</summary>
    public void OnDownload(ContentRequest content) => recent.Find(content)?.RecordDownload();

    /// <summary>Returns true if the registry is to see this download, so that it counts as a pull there.</summary>
    public bool IsReported(ContentRequest content) =>
        RepositoryPrefix.AnyMatches(options.Upstream.ReportPulls, content.QualifiedRepository)
        && recent.Find(content)?.Outcome != ResolutionOutcome.Nodes && !health.Read(content.Registry!).IsDownForAll;

    /// <summary>Returns true if the last resolution has relied on an earlier refusal. A download shows that it may be outdated.</summary>
    public bool FollowsRefusal(ContentRequest content) => recent.Find(content)?.Answer is { IsRemembered: true };

    /// <summary>Restores the grant of credentials that were refused, and have now got past the registry.</summary>
    public void OnAccepted(ContentRequest content, PullCredentials credentials)
    {
        var request = new ProbeRequest(content.Registry!, content.Path) { Credentials = credentials };
        if (logins.Forget(request))
        {
            grants.OnSuccess(request);
        }
    }

    /// <summary>Returns true if the nodes would serve a download that the registry has to allow.</summary>
    public async Task<bool> IsNeededAsync(ContentRequest content, CancellationToken cancellationToken)
    {
        if (!options.UsesGrants || health.Read(content.Registry!).IsDownForAll)
        {
            return false;
        }

        // A known registry may be asked for any name, so a silent holder need not delay the pull.
        return known.Contains(content.Registry!)
            ? await holdings.ExistsAsync(content, cancellationToken)
            : await holdings.FindAsync(content, isLastChance: false, cancellationToken) == Holding.Named;
    }

    /// <summary>Returns the registry's refusal of a download; null if there is none.</summary>
    public async Task<HostAnswer?> FindRefusalAsync(
        ContentRequest content, PullCredentials credentials, CancellationToken cancellationToken)
    {
        var request = new ProbeRequest(content.Registry!, content.Path) { Credentials = credentials, Purpose = ProbePurpose.Download };
        if (recent.FindAccepted(content, credentials) is { } resolution)
        {
            // An image without an index has only the manifest that was just resolved.
            if ((resolution.Content.Digest ?? resolution.Answer!.Digest) == content.Digest)
            {
                return null;
            }

            request = request with { Logins = resolution.Request.Logins };
        }

        var answer = await health.ProbeAsync(request, ProbeReuse.None, ProbeWait.UntilSilent, cancellationToken);
        return IsRefusal(answer, credentials) ? answer : null;
    }
}
