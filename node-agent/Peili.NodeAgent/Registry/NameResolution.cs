using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// The question that containerd begins a pull with: what does a name mean? Its answer also says that this pull may have the image. It is asked by HEAD, or by
/// GET where a tag's HEAD says too little, and left to the registry as long as that answers.
/// </summary>
internal sealed class NameResolution(
    ResolutionPolicy policy, KeptImages kept, Referrals referrals, RegistryHealth health, AdoptedTags adopted, PeerOpener peers)
{
    /// <summary>A request as it is meant: among the blobs containerd looks for a manifest that no host gave it.</summary>
    public MirrorRequest Read(MirrorRequest request) => !IsSecondQuestion(request) ? request
        : request with { Content = request.Content with { Path = request.Content.Path with { Kind = ContentKind.Manifest } } };

    /// <summary>Returns true if a 404 would hide the registry's error, or make the operator report an image as deleted.</summary>
    public bool WouldHideError(MirrorRequest request) => referrals.NotFoundHidesErrors
        && (WasReferred(request)
            || (IsQuestion(request) && kept.IsWatched(request.Content) && RegistryAccess.IsContainerd(request.Http.Request)));

    /// <summary>Why containerd has to ask the registry; null when the cluster answers, or when this is no such question.</summary>
    /// <param name="request">The request, after <see cref="Read"/>.</param>
    /// <param name="isHere">Whether this node has what it names.</param>
    public async Task<Answer?> LeaveAsync(MirrorRequest request, bool isHere)
    {
        var question = request.Content;
        if (!IsQuestion(request))
        {
            return null;
        }

        if (policy.NodesResolve(RegistryVerdict.Outage, question))
        {
            // Only for what the cluster holds does it matter whether the registry answers.
            var isSuspect = WasReferred(request) || IsSecondQuestion(request);
            if (!isHere && (await peers.LocateAsync(question, request.Http.RequestAborted, isSuspect)).Count == 0)
            {
                if (isSuspect && question.Registry is { } registry)
                {
                    health.ProbeInBackground(registry, question.Path);
                }

                return Left(question, "no node of this cluster holds it");
            }

            if (await policy.IsOutageAsync(question, isSuspect, request.Http.RequestAborted)
                || await IsDeletedAndKeptAsync(question, isSuspect, request.Http.RequestAborted))
            {
                return null;
            }
        }

        adopted.Release(question.QualifiedName);
        return Left(question, $"what it means, and who may have it, is left to {question.Registry} (--resolve-tags, --private-images)");
    }

    /// <summary>Returns true if the nodes resolve this tag in place of a registry that has failed.</summary>
    public bool IsTagInOutage(MirrorRequest request) =>
        request is { Listener: Listener.Registry, Content: { Digest: null, Registry: { } registry } }
            && (policy.IsShared || health.IsDown(registry));

    private async Task<bool> IsDeletedAndKeptAsync(ContentRequest question, bool isSuspect, CancellationToken cancellationToken)
    {
        var isKept = kept.Contains(question);
        if (!(isKept || (isSuspect && kept.IsWatched(question)))
            || !await health.IsMissingAsync(question.Registry!, question.Path, cancellationToken))
        {
            return false;
        }

        kept.ReportNotFound(question);
        return isKept;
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
