using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Serving;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Registry;

/// <summary>
/// Pulls of clients that name the registry in the path (<see cref="NamedRegistry"/>). containerd asks the registry itself what a tag means; these clients ask
/// nobody else. So the agent asks the registry for them, as a client without credentials, and only about tags that the cluster holds.
/// </summary>
internal sealed class NamedPulls(
    ResolutionPolicy policy, KeptImages kept, RegistryAccess access, RegistryTags registries, LocalContent local, PeerOpener peers)
{
    /// <summary>
    /// Refuses a pod whose image has this listener as its registry, <c>127.0.0.1:29950/team/app@sha256:...</c>. containerd asks no other registry then whether the pod may have the image,
    /// and sends the node's secret for every pod. By tag the pod gets what clients without credentials get.
    /// </summary>
    /// <returns>The refusal; null for every other request.</returns>
    public Answer? RefusePod(MirrorRequest request) =>
        policy.IsShared && request is { Listener: Listener.Registry, IsHead: true, Content: { Digest: not null, Path.Kind: ContentKind.Manifest } } && access.IsPodsOwnName(request.Http.Request)
            ? new Answer(RequestOutcome.Refused, RegistryError.Unknown(request.Content.Path, "the image of a pod must name the registry it is from, not this mirror"))
            : null;

    /// <summary>Resolves a tag as the registry does, or leaves it to the cluster while the registry is down.</summary>
    /// <param name="request">A request with <see cref="MirrorRequest.IsNamed"/>.</param>
    /// <returns>The request for the content that is meant, or the refusal.</returns>
    public async Task<(MirrorRequest Request, Answer? Refusal)> ResolveAsync(MirrorRequest request)
    {
        var question = request.Content;
        if (question is not { Digest: null, Registry: { } registry })
        {
            // A digest is the same under every name.
            return (request with { Content = question with { Registry = null } }, null);
        }

        if (!await IsHeldAsync(question, request.Http.RequestAborted))
        {
            return (request, Answer.Missing(question.Path, "no node of this cluster holds it"));
        }

        if (!policy.IsShared)
        {
            return (request, null);
        }

        var aborted = request.Http.RequestAborted;
        var answer = await policy.IsOutageAsync(question, isSuspect: false, aborted) ? null
            : await registries.ResolveAsync(registry, question.Path, aborted);
        if (answer is null || (answer.IsOutage && await policy.IsOutageAsync(question, isSuspect: true, aborted)))
        {
            return (request, policy.NodesResolve(RegistryVerdict.Outage, question) ? null
                : Answer.Missing(
                    question.Path, $"{registry} does not answer, and it alone resolves this tag (--resolve-tags, --private-images)"));
        }

        return answer.Digest is { } digest ? (request with { Content = question.At(digest) with { Registry = null } }, null)
            : answer.Outcome == HostOutcome.Missing && kept.Contains(question) && policy.NodesResolve(RegistryVerdict.DeletedKeptImage, question) ? (request, null)
            : (request, Refuse(question, answer));
    }

    private static Answer Refuse(ContentRequest question, HostAnswer answer) => answer.Status is 401 or 403
        ? new Answer(RequestOutcome.Refused, RegistryError.Denied($"{question.Registry} refuses {question.Path.Repository}:{question.Path.Reference} to clients without credentials; pull it by digest"))
        : Answer.Missing(question.Path, $"{question.Registry} did not resolve it: {answer.Message}");

    private async Task<bool> IsHeldAsync(ContentRequest question, CancellationToken cancellationToken)
    {
        using var found = await local.OpenAsync(question, cancellationToken);
        return found is not null || (await peers.LocateAsync(question, cancellationToken)).Count > 0;
    }
}
