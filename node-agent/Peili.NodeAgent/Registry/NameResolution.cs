using Peili.Containerd.Cri;
using Peili.NodeAgent.Grants;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Resolving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// The question that containerd begins a pull with: what does a name mean? Its answer also says that this pull may have the image. It is asked by HEAD, or by
/// GET where a tag's HEAD says too little, and left to the registry as long as that answers.
/// </summary>
internal sealed class NameResolution(
    ResolutionPolicy policy,
    CredentialChallenge challenge,
    Resolver resolver,
    ManifestCheck manifests,
    GrantWriter grants,
    FailedLogins logins,
    KeptImages kept,
    LoadedNames loaded,
    Referrals referrals,
    RegistryHealth health,
    AdoptedTags adopted)
{
    /// <summary>
    /// A request as it is meant: a loaded name means its digest, and among the blobs containerd looks for a manifest that no host gave it.
    /// </summary>
    public MirrorRequest Read(MirrorRequest request)
    {
        if (request.Listener == Listener.Registry && loaded.Resolve(request.Content) is { } digest)
        {
            return request with { Content = request.Content.At(digest) };
        }

        return !IsSecondQuestion(request) ? request
            : request with { Content = request.Content with { Path = request.Content.Path with { Kind = ContentKind.Manifest } } };
    }

    /// <summary>Returns true if a 404 would hide the registry's error, or make the operator report an image as deleted.</summary>
    public bool WouldHideError(MirrorRequest request) => referrals.NotFoundHidesErrors && !loaded.HasNoRegistry(request.Content)
        && (WasReferred(request)
            || (IsQuestion(request) && kept.IsWatched(request.Content) && RegistryAccess.IsContainerd(request.Http.Request)));

    /// <summary>Why containerd has to ask the registry; null when the cluster answers, or when the registry has no say.</summary>
    /// <remarks>Also null if the response has been set to a challenge: see <see cref="CredentialChallenge.IsSet"/>.</remarks>
    /// <param name="request">The request, after <see cref="Read"/>.</param>
    public async Task<Answer?> LeaveAsync(MirrorRequest request)
    {
        var question = request.Content;
        if (request.Listener == Listener.Registry && loaded.HasNoRegistry(question))
        {
            var isUnknown = !loaded.Contains(question) && (question.Digest is null || IsQuestion(request));
            return isUnknown ? Answer.Missing(question.Path, "no image of this name is loaded") : null;
        }

        if (!IsQuestion(request))
        {
            var isDownload = policy.IsShared && request is { Listener: Listener.Registry, IsNamed: false }
                && ManifestCheck.IsDownload(request.Http.Request, question);
            return isDownload ? await LeaveDownloadAsync(request) : null;
        }

        var credentials = question.Registry is null ? PullCredentials.None : challenge.ReadOrChallenge(request.Http);
        if (credentials is null)
        {
            return null;
        }

        var stage = WasReferred(request) || IsSecondQuestion(request) ? PullStage.AfterReferral : PullStage.Direct;
        switch ((await resolver.ResolveAsync(question, credentials, stage, request.Http.RequestAborted)).Outcome)
        {
            case ResolutionOutcome.Nodes:
                return null;
            case ResolutionOutcome.NotHeld:
                return Left(question, "no node of this cluster holds it");
            default:
                adopted.Release(question.QualifiedName);
                return Left(
                    question, $"what it means, and who may have it, is left to {question.Registry} (--resolve-tags, --private-images)");
        }
    }

    /// <summary>Returns true if the nodes resolve this tag in place of a registry that has failed.</summary>
    public bool IsTagInOutage(MirrorRequest request) =>
        request is { Listener: Listener.Registry, Content: { Digest: null, Registry: { } registry } }
            && (policy.IsShared || health.Read(registry).IsDown);

    private async Task<Answer?> LeaveDownloadAsync(MirrorRequest request)
    {
        var content = request.Content;
        if (logins.Concerns(content.QualifiedRepository))
        {
            if (challenge.ReadOrChallenge(request.Http) is not { } credentials)
            {
                return null;
            }

            var download = new ProbeRequest(content.Registry!, content.Path) { Credentials = credentials };
            if (logins.Forget(download))
            {
                grants.OnSuccess(download);
            }
        }

        grants.OnDownload(content.QualifiedRepository);
        if (manifests.IsReported(content))
        {
            return Left(content, $"{content.Registry} is to see each pull (--report-pulls)");
        }

        var refusal = await manifests.FindRefusalAsync(request.Http, content, PullStage.Direct);
        return refusal is null ? null : Left(content, $"{content.Registry} refuses it: {refusal.Message}");
    }

    private static Answer Left(ContentRequest question, string reason) => new(RequestOutcome.LeftToUpstream, RegistryError.Unknown(question.Path, reason));

    /// <summary>Whether this is a question that the registry was asked before the agent.</summary>
    private bool WasReferred(MirrorRequest request) => IsQuestion(request) && referrals.Find(request.Content) is not null;

    /// <summary>A layer is no question: who asks for one by HEAD learns what GET would give.</summary>
    private bool IsQuestion(MirrorRequest request) => policy.IsShared && request is { Listener: Listener.Registry, IsNamed: false }
        && (request.Content.Digest is null || (request.IsHead && (request.Content.Path.Kind == ContentKind.Manifest || IsSecondQuestion(request))));

    private bool IsSecondQuestion(MirrorRequest request) => policy.IsShared && request is { Listener: Listener.Registry, IsHead: true }
        && request.Http.Request.Path.Value!.Contains("/blobs/", StringComparison.Ordinal) && RegistryAccess.IsContainerd(request.Http.Request);
}
