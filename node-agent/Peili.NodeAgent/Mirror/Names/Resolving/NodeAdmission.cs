using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Collects the <see cref="Evidence"/> of a pull, and has the <see cref="ResolutionPolicy"/> decide whether nodes serve it.
/// </summary>
internal sealed class NodeAdmission(
    AgentOptions options,
    ResolutionPolicy policy,
    KeptImages kept,
    RegistryOnlyImages registryOnly,
    RegistryHealth health,
    Logins logins,
    GrantReader grants,
    GrantWriter writer)
{
    /// <inheritdoc cref="ResolutionPolicy.IsShared"/>
    public bool AsksRegistries => policy.IsShared;

    /// <summary>Without an answer the registry decides, because the agent's own failure is no outage.</summary>
    public static RegistryVerdict VerdictOf(HostAnswer? answer) => answer switch
    {
        { IsOutage: true } or { HasFailedHostBehind: true } => RegistryVerdict.Outage,
        { Outcome: HostOutcome.Missing } => RegistryVerdict.Missing,
        _ => RegistryVerdict.Answers,
    };

    /// <summary>Returns what is known of an image in an outage, for credentials with the given access.</summary>
    public Evidence InOutage(ContentRequest question, Access access) => new(RegistryVerdict.Outage, question.Digest is null, access)
    {
        IsListed = question.Registry is not null && RepositoryPrefix.AnyMatches(options.PublicImages, question.QualifiedRepository),
        IsKept = kept.Contains(question),
        IsRegistryOnly = registryOnly.Contains(question),
    };

    /// <summary>Returns true if the nodes would resolve a name for some credentials.</summary>
    public bool IsPossible(ContentRequest question, RegistryVerdict verdict) =>
        policy.NodesResolve(InOutage(question, Access.Public) with { Verdict = verdict });

    /// <summary>Returns true if an ImageSet draws conclusions from the error of a pull of this image.</summary>
    public bool IsWatched(ContentRequest question) => kept.IsWatched(question) || registryOnly.Contains(question);

    /// <summary>Reports an image that its registry does not have. It may belong to an ImageSet.</summary>
    public void OnAnswer(ProbeRequest request, HostAnswer answer)
    {
        if (VerdictOf(answer) == RegistryVerdict.Missing)
        {
            kept.ReportNotFound(new ContentRequest(request.Path!, request.Registry));
        }
    }

    /// <summary>Returns true if the nodes resolve the name for this pull, and counts it then.</summary>
    public async Task<bool> AdmitsAsync(Resolution resolution, RegistryVerdict verdict, CancellationToken cancellationToken)
    {
        if (resolution.Holding != Holding.Named || !IsPossible(resolution.Content, verdict))
        {
            return false;
        }

        var request = resolution.Request;
        var evidence = InOutage(resolution.Content, Access.Denied) with
        {
            Verdict = verdict,
            MayBeLockout = await MayBeLockoutAsync(request, resolution.Answer, cancellationToken),
        };

        // Reading the grants costs requests to peers and a slow hash, so it is done only if they can change the decision.
        if (!policy.NodesResolve(evidence)
            && !policy.NodesResolve(evidence with { Access = await grants.CheckAsync(request, cancellationToken) }))
        {
            return false;
        }

        if (!evidence.IsListed && verdict != RegistryVerdict.Slow)
        {
            writer.OnServed(request, renews: verdict == RegistryVerdict.Missing);
        }

        return true;
    }

    /// <summary>Returns true if a rate limit may follow from wrong passwords, on this node or on another.</summary>
    private async Task<bool> MayBeLockoutAsync(ProbeRequest request, HostAnswer? answer, CancellationToken cancellationToken)
    {
        if (answer?.Outcome != HostOutcome.RateLimited || !request.Credentials.HasSecret)
        {
            return false;
        }

        if (logins.MayBeLockedOut(request) || await grants.HasRecentRefusalAsync(request.Repository, cancellationToken))
        {
            return true;
        }

        // A token service that is overloaded limits anonymous clients too.
        var anonymous = request.WithoutCredentials();
        return answer.IsFromLogin
            && await health.ProbeAsync(anonymous, ProbeReuse.None, ProbeWait.Brief, cancellationToken) is { IsOutage: false };
    }
}
