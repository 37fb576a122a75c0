using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// The HTTP side of the <see cref="Resolver"/> and the <see cref="ManifestCheck"/>: it recognizes their requests, obtains the pull's
/// credentials, and writes their decisions. containerd resolves a name by HEAD, or by GET where a tag's HEAD says too little.
/// </summary>
internal sealed class NameResolution(
    ResolutionPolicy policy,
    CredentialChallenge challenge,
    Resolver resolver,
    ManifestCheck manifests,
    PullReports reports,
    ContainerdAnswers containerd,
    NamesWithoutRegistry loaded,
    RegistryHealth health,
    RecentResolutions recent,
    RefusedPulls refused,
    AdoptedTags adopted)
{
    /// <summary>Returns a request as it is meant: among the blobs, containerd looks for a manifest that no host gave it.</summary>
    public static MirrorRequest Read(MirrorRequest request) => IsSecondQuestion(request)
        ? request with { Content = request.Content with { Path = request.Content.Path with { Kind = ContentKind.Manifest } } }
        : request;

    /// <summary>Decides whether the nodes serve a request.</summary>
    /// <param name="request">A request of a client that has a next host, after <see cref="Read"/>.</param>
    /// <param name="cancellationToken">Fires when the client leaves, or the agent gives the request up.</param>
    public async Task<NameDecision> DecideAsync(MirrorRequest request, CancellationToken cancellationToken)
    {
        var content = request.Content;
        var isManifest = content.Path.Kind == ContentKind.Manifest;
        if (content.Digest is null || (isManifest && request.IsHead))
        {
            return await ResolveAsync(request, cancellationToken);
        }

        recent.OnDownload(content);
        var isChecked = policy.IsShared && isManifest && content.Registry is not null
            && RegistryAccess.IsContainerd(request.Http.Request) && !loaded.HasNoRegistry(content);
        return isChecked ? await CheckDownloadAsync(request, cancellationToken) : new NameDecision(request);
    }

    /// <summary>Records that no node has some content, so that containerd goes on to the registry.</summary>
    public void OnMiss(MirrorRequest request)
    {
        recent.OnMiss(request.Content);
        reports.OnMiss(request);
    }

    /// <summary>Returns true if the nodes resolve this tag in place of a registry that has failed.</summary>
    public bool IsTagInOutage(MirrorRequest request) =>
        request.Content is { Digest: null, Registry: { } registry } && (policy.IsShared || health.Read(registry).IsDown);

    /// <summary>containerd names the media type that it expects first. The resolution has already asked for the index.</summary>
    private static bool IsForIndex(HttpRequest request) =>
        request.Headers.Accept.ToString().Split(',')[0].Trim() is MediaTypes.OciIndex or MediaTypes.DockerManifestList;

    private async Task<NameDecision> ResolveAsync(MirrorRequest request, CancellationToken cancellationToken)
    {
        var http = request.Http;
        var hasRegistry = request.Content.Registry is not null && !loaded.HasNoRegistry(request.Content);
        var credentials = hasRegistry ? challenge.ReadOrChallenge(http) : PullCredentials.None;
        if (credentials is null)
        {
            return new NameDecision(request, Answer.Challenge);
        }

        // Without the pull's credentials, the agent's request is not the one that the registry has to allow.
        var resolution = new Resolution(request.Content, credentials)
        {
            TakesAnswer = request.IsHead && challenge.CanChallenge(http),
            NeedsReason = hasRegistry && containerd.NotFoundHidesErrors(http.Request),
            ReceivedAt = hasRegistry && containerd.HasDeadline(http.Request) ? request.Asked : null,
        };
        await resolver.ResolveAsync(resolution, cancellationToken);
        return new NameDecision(request with { Content = resolution.Content }, Respond(request, resolution));
    }

    private Answer? Respond(MirrorRequest request, Resolution resolution)
    {
        var content = request.Content;
        switch (resolution.Outcome)
        {
            case ResolutionOutcome.Nodes:
                return null;
            case ResolutionOutcome.NotLoaded:
                return Answer.Missing(content.Path, "no image of this name is loaded");
        }

        if (resolution.Answer is not { IsOutage: true })
        {
            adopted.Release(content.QualifiedName);
        }

        if (resolution.Answer?.Descriptor is { } manifest)
        {
            RegistryResponses.Begin(request, manifest.Digest, manifest.MediaType, manifest.Size);
            return new Answer(RequestOutcome.LeftToUpstream);
        }

        if (resolution.LacksGrant)
        {
            return Refuse(request, resolution);
        }

        if (resolution.NeedsReason && request.IsHead && resolution.Answer != HostSequence.NoUpstream)
        {
            ContainerdAnswers.Leave(request.Http, resolution, mayDeny: resolution.TakesAnswer && !IsSecondQuestion(request));
            return new Answer(RequestOutcome.LeftToUpstream);
        }

        return resolution.Outcome == ResolutionOutcome.NotHeld
            ? Answer.Left(content.Path, "no node of this cluster holds it")
            : Answer.Left(
                content.Path, $"what it means, and who may have it, is left to {content.Registry} (--resolve-tags, --private-images)");
    }

    /// <summary>Every containerd goes on to the registry after a 502, and quotes its status line if the pull fails there too.</summary>
    private Answer Refuse(MirrorRequest request, Resolution resolution)
    {
        var content = request.Content;
        var explanation = refused.Record(resolution);
        if (!RegistryAccess.IsContainerd(request.Http.Request))
        {
            return Answer.Left(content.Path, explanation);
        }

        var failure = resolution.Answer is { IsOutage: true } answer ? $". {content.Registry} failed: {answer.Message}" : "";
        ContainerdAnswers.Fail(request.Http, StatusCodes.Status502BadGateway, $"{explanation}{failure}");
        return new Answer(RequestOutcome.LeftToUpstream);
    }

    private async Task<NameDecision> CheckDownloadAsync(MirrorRequest request, CancellationToken cancellationToken)
    {
        var content = request.Content;
        var http = request.Http;
        manifests.OnDownload(content);
        var isReported = manifests.IsReported(content);
        var needsCheck = !isReported && !IsForIndex(http.Request) && await manifests.IsNeededAsync(content, cancellationToken);
        var mayReport = !isReported && reports.MayBeDue(content);
        if (needsCheck || mayReport || manifests.FollowsRefusal(content))
        {
            if (challenge.ReadOrChallenge(http) is not { } credentials)
            {
                return new NameDecision(request, Answer.Challenge);
            }

            manifests.OnAccepted(content, credentials);
            if (needsCheck && await manifests.FindRefusalAsync(content, credentials, cancellationToken) is { } refusal)
            {
                ContainerdAnswers.Fail(http, StatusCodes.Status403Forbidden, $"{content.Registry} refuses it: {refusal.Message}");
                return new NameDecision(request, new Answer(RequestOutcome.LeftToUpstream));
            }

            request = mayReport ? reports.Attach(request, credentials) : request;
        }

        return isReported
            ? new NameDecision(request, Answer.Left(content.Path, $"{content.Registry} is to see each pull (--report-pulls)"))
            : new NameDecision(request);
    }

    private static bool IsSecondQuestion(MirrorRequest request) => request.IsHead
        && request.Http.Request.Path.Value!.Contains("/blobs/", StringComparison.Ordinal) && RegistryAccess.IsContainerd(request.Http.Request);
}
