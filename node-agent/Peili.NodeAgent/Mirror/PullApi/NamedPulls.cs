using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;

namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>
/// Pulls of clients that name the registry in the path (<see cref="NamedRegistry"/>). containerd asks the registry itself what a tag means; these clients ask
/// nobody else. So the agent asks the registry for them, as a client without credentials, and only about tags that the cluster holds.
/// </summary>
internal sealed class NamedPulls(
    ResolutionPolicy policy, Resolver resolver, RegistryAccess access, RegistryTags registries, RefusedPulls refused)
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
    public async Task<NameDecision> ResolveAsync(MirrorRequest request)
    {
        var question = request.Content;
        if (question is not { Digest: null, Registry: { } registry })
        {
            // A digest is the same under every name.
            return new NameDecision(request with { Content = question with { Registry = null } });
        }

        var aborted = request.Http.RequestAborted;
        var resolution = new Resolution(question, PullCredentials.None) { TakesAnswer = true, NeedsHolder = true };
        await resolver.ResolveAsync(resolution, aborted);
        if (resolution.LacksGrant)
        {
            refused.Record(resolution);
        }

        var answer = resolution.Answer;
        if (resolution.Outcome == ResolutionOutcome.Registry && answer is null or { IsOutage: false, Descriptor: null })
        {
            // A probe does not see the digest, and may have used the node's credentials.
            answer = await registries.ResolveAsync(registry, question.Path, aborted);
        }

        return resolution.Outcome switch
        {
            ResolutionOutcome.Nodes when resolution.Content.Digest is { } loaded => At(request, loaded),
            ResolutionOutcome.Nodes => new NameDecision(request),
            ResolutionOutcome.Registry when answer!.Digest is { } digest => At(request, digest),
            ResolutionOutcome.Registry => new NameDecision(request, Refuse(question, answer!)),
            _ => new NameDecision(request, Answer.Missing(question.Path, "no node of this cluster holds it")),
        };
    }

    private static NameDecision At(MirrorRequest request, Digest digest) =>
        new(request with { Content = request.Content.At(digest) with { Registry = null } });

    private static Answer Refuse(ContentRequest question, HostAnswer answer)
    {
        var registry = question.Registry;
        if (answer.Status is 401 or 403)
        {
            var reason = $"{registry} refuses {question.Path.Repository}:{question.Path.Reference} to clients without credentials";
            return new Answer(RequestOutcome.Refused, RegistryError.Denied($"{reason}; pull it by digest"));
        }

        var remark = answer.IsOutage ? " The nodes may not resolve it (--resolve-tags, --private-images)" : string.Empty;
        return Answer.Missing(question.Path, $"{registry} did not resolve it: {answer.Message}.{remark}");
    }
}
