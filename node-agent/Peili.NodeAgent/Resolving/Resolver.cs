using Peili.Containerd.Cri;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>Collects the evidence for one pull, and has the <see cref="ResolutionPolicy"/> decide. Every listener asks here.</summary>
internal sealed class Resolver(
    AgentOptions options,
    ResolutionPolicy policy,
    Holdings holdings,
    ProbePermits permits,
    RegistryHealth health,
    FailedLogins logins,
    ManifestCheck manifests,
    GrantReader grants,
    GrantWriter writer,
    KeptImages kept,
    RegistryOnlyImages registryOnly)
{
    /// <summary>Returns what is known of an image in an outage, for credentials with the given access.</summary>
    public Evidence InOutage(ContentRequest question, Access access) => new(RegistryVerdict.Outage, question.Digest is null, access)
    {
        IsListed = question.Registry is not null && ImageName.IsInAny(options.PublicImages, question.QualifiedRepository),
        IsKept = kept.Contains(question),
        IsRegistryOnly = registryOnly.Contains(question),
    };

    /// <summary>Decides who resolves a name.</summary>
    /// <param name="question">The manifest, by tag or by digest.</param>
    /// <param name="credentials">The pull's credentials.</param>
    /// <param name="stage">Where the request is.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<Resolution> ResolveAsync(
        ContentRequest question, PullCredentials credentials, PullStage stage, CancellationToken cancellationToken)
    {
        var resolution = await CollectAsync(question, credentials, stage, cancellationToken);
        manifests.OnResolution(question, byNodes: resolution.Outcome == ResolutionOutcome.Nodes);
        if (resolution is { Answer: null, Outcome: ResolutionOutcome.Registry or ResolutionOutcome.NotHeld }
            && question.Registry is { } registry)
        {
            OnUnprobed(new ProbeRequest(registry, question.Path) { Credentials = credentials }, stage, resolution.Outcome);
        }

        return resolution;
    }

    private static RegistryVerdict VerdictOf(HostAnswer answer) => answer switch
    {
        { IsOutage: true } => RegistryVerdict.Outage,
        { Outcome: HostOutcome.Missing } => RegistryVerdict.Missing,
        _ => RegistryVerdict.Answers,
    };

    /// <summary>Learns what it can from a pull that the registry decides without a probe.</summary>
    private void OnUnprobed(ProbeRequest request, PullStage stage, ResolutionOutcome outcome)
    {
        writer.OnPull(request);
        if (stage != PullStage.AfterReferral)
        {
            return;
        }

        logins.Suspect(request);
        if (outcome == ResolutionOutcome.NotHeld)
        {
            // The status is to show an outage. Without the credentials, the probe costs no failed login.
            health.ProbeInBackground(request with { Credentials = PullCredentials.None });
        }
    }

    private async Task<Resolution> CollectAsync(
        ContentRequest question, PullCredentials credentials, PullStage stage, CancellationToken cancellationToken)
    {
        var evidence = InOutage(question, Access.Public);
        if (!policy.NodesResolve(evidence))
        {
            return new Resolution(ResolutionOutcome.Registry);
        }

        var holding = await holdings.FindAsync(question, isLastChance: stage != PullStage.Referral, cancellationToken);
        if (question.Registry is not { } registry)
        {
            // Such a client has the registry secret and a digest, and names no registry that could decide.
            return new Resolution(holding == Holding.None ? ResolutionOutcome.NotHeld : ResolutionOutcome.Nodes);
        }

        var request = new ProbeRequest(registry, question.Path) { Credentials = credentials };
        if (holding == Holding.Unanswered && await IsOutageAsync(request, stage, cancellationToken))
        {
            holding = await holdings.FindInOutageAsync(question, cancellationToken);
        }

        if (holding < policy.RequiredHolding)
        {
            return new Resolution(ResolutionOutcome.NotHeld);
        }

        if (!permits.TryAcquire(registry, holding, stage))
        {
            return new Resolution(stage == PullStage.Referral ? ResolutionOutcome.Deferred : ResolutionOutcome.Registry);
        }

        // After a redirect containerd comes back if the registry has just failed. After the agent's own 404 it does not.
        var reuse = stage == PullStage.Referral ? ProbeReuse.SameRequest : ProbeReuse.UnlessContradicted;
        var answer = await health.ProbeAsync(request, reuse, evidence.IsTag ? ProbeWait.Full : ProbeWait.UntilSilent, cancellationToken);
        if (answer is null)
        {
            if (await NodesResolveAsync(request, evidence with { Verdict = RegistryVerdict.Slow }, cancellationToken))
            {
                return new Resolution(ResolutionOutcome.Nodes);
            }

            answer = await health.ProbeAsync(request, ProbeReuse.SameRequest, ProbeWait.Full, cancellationToken);
        }

        return answer is null
            ? new Resolution(ResolutionOutcome.Registry)
            : await DecideAsync(question, request, answer, stage, cancellationToken);
    }

    /// <summary>A silent holder is worth waiting for only if the registry cannot serve the pull.</summary>
    private async Task<bool> IsOutageAsync(ProbeRequest request, PullStage stage, CancellationToken cancellationToken) =>
        permits.TryAcquire(request.Registry, Holding.Unanswered, stage)
        && await health.ProbeAsync(request, ProbeReuse.UnlessContradicted, ProbeWait.Full, cancellationToken) is { IsOutage: true };

    private async Task<Resolution> DecideAsync(
        ContentRequest question, ProbeRequest request, HostAnswer answer, PullStage stage, CancellationToken cancellationToken)
    {
        var evidence = InOutage(question, Access.Unknown) with { Verdict = VerdictOf(answer) };
        if (evidence.Verdict == RegistryVerdict.Missing)
        {
            kept.ReportNotFound(question);
        }

        if (!answer.IsRemembered)
        {
            writer.OnAnswer(request, answer);
        }

        if (!await NodesResolveAsync(request, evidence, cancellationToken))
        {
            return new Resolution(ResolutionOutcome.Registry, answer);
        }

        if (stage != PullStage.Referral && !evidence.IsListed)
        {
            writer.OnServed(request, renews: evidence.Verdict == RegistryVerdict.Missing);
        }

        return new Resolution(ResolutionOutcome.Nodes, answer);
    }

    /// <summary>Reading the grants costs requests to peers and a slow hash, so it is done only if they can change the decision.</summary>
    private async Task<bool> NodesResolveAsync(ProbeRequest request, Evidence evidence, CancellationToken cancellationToken)
    {
        var atWorst = policy.NodesResolve(evidence with { Access = Access.Denied });
        if (atWorst == policy.NodesResolve(evidence with { Access = Access.Public }))
        {
            return atWorst;
        }

        return policy.NodesResolve(evidence with { Access = await grants.CheckAsync(request, cancellationToken) });
    }
}
