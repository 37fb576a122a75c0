using Peili.Containerd;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Membership;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Registry;
using Peili.Overlay;

namespace Peili.NodeAgent.Operations;

/// <summary>
/// Finds out for a person who holds an image or a blob: who announced it, and who has it indeed. In small clusters every member is asked,
/// so that the answer is complete; in large ones those that the directory names.
/// </summary>
internal sealed class Holders(
    AgentOptions options, ClusterOverlay overlay, PeerClient client, ImageStoreWatcher watcher, LocalTags tags, TimeProvider time)
{
    /// <summary>Up to so many live members, each of them is asked.</summary>
    private const int MaxAsked = 64;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Looks a reference up: a digest, <c>host/repository@digest</c>, or an image's name. Null when it is none of these.</summary>
    public async Task<LocateReport?> LocateAsync(string reference, CancellationToken cancellationToken)
    {
        var name = ImageName.SpellOut(reference);
        if (ContentRequest.Parse(name) is not { } request)
        {
            return null;
        }

        var node = await overlay.WaitForStartAsync(cancellationToken);
        var announced = (await node.LookupAsync(AnnouncedKeys.Of(request), cancellationToken)).Candidates
            .ToDictionary(candidate => candidate.Name, candidate => new OverlayPeer(candidate.Address, candidate.Zone));
        var live = overlay.Others.Where(member => member.IsLive)
            .ToDictionary(member => member.Name, member => new OverlayPeer(member.Address, member.Zone));
        var isComplete = live.Count <= MaxAsked;
        var asked = isComplete ? live.Concat(announced.Where(candidate => !live.ContainsKey(candidate.Key))) : announced;
        var answers = await Task.WhenAll(asked.Select(peer => AskAsync(request, peer.Key, peer.Value, announced.ContainsKey(peer.Key), cancellationToken)));
        return new LocateReport(
            name,
            isComplete,
            [
                .. await SelfAsync(request, cancellationToken),
                .. answers.Where(holder => holder.Announced || holder.Holds != false || holder.Lacks is not null)
                    .OrderBy(holder => holder.Node, StringComparer.Ordinal),
            ],
            node.GetTrackers(AnnouncedKeys.Of(request)));
    }

    /// <summary>A node holds an image only with all layers for this node's platform. Agents before 0.3.0 do not report them.</summary>
    private static HolderReport Holding(string node, string address, string zone, bool announced, TagVersion version)
    {
        var lacks = version.Completeness switch
        {
            ImageCompleteness.Partial => "layers",
            ImageCompleteness.OtherPlatform => $"linux/{PlatformContent.NodeArchitecture}",
            _ => null,
        };
        return new HolderReport(node, address, zone, announced, Holds: lacks is null, version.Digest.ToString(), lacks);
    }

    private async Task<HolderReport[]> SelfAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        if (watcher.Current is not { } snapshot
            || (request.Digest ?? (snapshot.TryResolve(request.QualifiedName, out var target) ? target : null)) is not { } digest
            || !snapshot.Contains(digest))
        {
            return [];
        }

        var version = request.Path.Kind == ContentKind.Manifest
            ? await tags.DescribeAsync(request.QualifiedName, digest, PlatformContent.NodeArchitecture, cancellationToken)
            : TagVersion.Parse(digest, header: null);
        return [Holding(options.NodeName, overlay.AdvertisedAddress!.ToString(), overlay.Zone, announced: true, version)];
    }

    private async Task<HolderReport> AskAsync(ContentRequest request, string name, OverlayPeer peer, bool announced, CancellationToken cancellationToken)
    {
        using var bound = new CancellationTokenSource(AnswerTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        using var answer = await client.SendAsync(
            HttpMethod.Head, new Peer(name, peer.Address.ToEndPoint()), request, range: null, either.Token,
            architecture: PlatformContent.NodeArchitecture);
        return answer.Outcome == PeerOutcome.Found && (request.Digest ?? answer.Digest) is { } digest
            ? Holding(name, peer.Address.ToString(), peer.Zone, announced, TagVersion.Parse(digest, answer.TagVersion))
            : new HolderReport(name, peer.Address.ToString(), peer.Zone, announced, answer.Outcome == PeerOutcome.Absent ? false : null);
    }

    /// <summary>Where a node is.</summary>
    private readonly record struct OverlayPeer(PeerAddress Address, string Zone);
}
