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
    GrantWriter writer,
    GrantStatistics statistics,
    SelectDigest selectDigest)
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
        IsUnverified = kept.IsUnverified(question),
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

    /// <summary>Returns true if the nodes resolve the name for this pull. Its content then says what the grant allows.</summary>
    public async Task<bool> AdmitsAsync(Resolution resolution, RegistryVerdict verdict, CancellationToken cancellationToken)
    {
        if (resolution.Holding != Holding.Named || !IsPossible(resolution.Content, verdict))
        {
            return false;
        }

        var request = resolution.Request;
        var content = resolution.Content;
        var hasNodeCredentials = RepositoryPrefix.AnyMatches(options.Upstream.NodeCredentials, request.Repository);
        var evidence = InOutage(content, hasNodeCredentials ? Access.Granted : Access.Denied) with
        {
            Verdict = verdict,
            MayBeLockout = await MayBeLockoutAsync(request, resolution.Answer, cancellationToken),
        };

        // A pull that this node's settings admit needs its grant too, for holders with other settings.
        var needsGrant = !policy.NodesResolve(evidence);
        var isThorough = needsGrant && verdict != RegistryVerdict.Slow;
        var permit = await grants.CheckAsync(request, FindDigestAsync, isThorough, cancellationToken);
        if (needsGrant && !policy.NodesResolve(evidence with { Access = permit.Access }))
        {
            resolution.LacksGrant = verdict == RegistryVerdict.Outage;
            return false;
        }

        resolution.Content = (permit.Image is { } image ? content.At(image) : content) with { HasNoGrant = !permit.IsGranted };
        if (!permit.IsGranted && !evidence.IsListed && !hasNodeCredentials)
        {
            statistics.CountUnverifiedPull();
        }

        if (verdict == RegistryVerdict.Missing && permit.Key is { } key)
        {
            writer.OnServedDeleted(request, key);
        }

        return true;

        async Task<Digest?> FindDigestAsync() => content.Digest ?? await selectDigest(content, resolution.ReceivedAt, cancellationToken);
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
