using Peili.AgentApi.Reports.Status;
using Peili.Containerd;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Operations;

/// <summary>
/// Finds out for a person who holds an image or a blob: who announced it, and who has it indeed. No tracker lists a copy that the filters
/// withhold, so every member is asked where they are few enough.
/// </summary>
internal sealed class Holders(
    AgentOptions options, ClusterOverlay overlay, PeerOpener peers, ImageStoreWatcher watcher, LocalTags tags, RegistryPolicy policy,
    WithheldContent withheld)
{
    /// <summary>Looks a reference up: a digest, <c>host/repository@digest</c>, or an image's name. Null when it is none of these.</summary>
    public async Task<LocateReport?> LocateAsync(string reference, CancellationToken cancellationToken)
    {
        var name = ImageReference.Normalize(reference);
        if (ContentRequest.Parse(name) is not { } request)
        {
            return null;
        }

        var node = await overlay.WaitForStartAsync(cancellationToken);
        var search = HolderSearch.Create(node, overlay.Others);
        var listed = await search.FindAsync(AnnouncedKeys.Of(request), cancellationToken);
        var holders = search.IsSmallCluster ? search.AddMembers(listed) : listed;
        var announced = holders.Announced.Select(member => member.Name).ToHashSet(StringComparer.Ordinal);
        List<HolderReport> answers = [];
        foreach (var batch in holders.All.Chunk(HolderSearch.MaxAskedAtOnce))
        {
            var asking = batch.Select(member => AskAsync(request, member, announced.Contains(member.Name), cancellationToken));
            answers.AddRange(await Task.WhenAll(asking));
        }

        return new LocateReport(
            name,
            search.IsSmallCluster,
            [
                .. await SelfAsync(request, cancellationToken),
                .. answers.Where(holder => holder.Announced || holder.Holds != false || holder.Lacks is not null)
                    .OrderBy(holder => holder.Node, StringComparer.Ordinal),
            ],
            node.GetTrackers(AnnouncedKeys.Of(request)))
        {
            IsSample = !holders.IsExhaustive,
            MayMissWithheld = !policy.IsUnrestricted && !search.IsSmallCluster,
            Asked = search.IsSmallCluster ? [options.NodeName, .. answers.Select(holder => holder.Node)] : null,
        };
    }

    /// <summary>A node holds an image only with all layers for this node's platform.</summary>
    private static HolderReport Holding(string node, string address, string zone, bool announced, TagVersion version)
    {
        var lacks = version.Completeness switch
        {
            ImageCompleteness.Partial => "layers",
            ImageCompleteness.OtherPlatform => Platform.Node.ToString(),
            _ => null,
        };
        return new HolderReport(node, address, zone, announced, Holds: lacks is null, version.Digest.ToString(), lacks)
        {
            LacksOtherEntry = version.Gap == EntryGap.OtherEntry,
        };
    }

    private static HolderReport Withholding(string node, string address, string zone) =>
        new(node, address, zone, Announced: false, Holds: true) { IsWithheld = true };

    private async Task<HolderReport[]> SelfAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        var image = request.Path.Kind == ContentKind.Manifest ? await tags.ReadAsync(request, cancellationToken) : null;
        if ((image?.Snapshot ?? watcher.Current) is not { } snapshot
            || (request.Digest ?? (snapshot.TryResolve(request.QualifiedName, out var target) ? target : null)) is not { } digest
            || !snapshot.Contains(digest))
        {
            return [];
        }

        var address = overlay.AdvertisedAddress!.ToString();
        if (withheld.Contains(request, snapshot))
        {
            return [Withholding(options.NodeName, address, overlay.Zone) with { Digest = digest.ToString() }];
        }

        var version = image is null ? TagVersion.Parse(digest, header: null) : tags.Describe(image, digest, Platform.Node.Architecture);
        return [Holding(options.NodeName, address, overlay.Zone, announced: true, version)];
    }

    private async Task<HolderReport> AskAsync(
        ContentRequest request, LookupCandidate member, bool announced, CancellationToken cancellationToken)
    {
        var head = new PeerRequest(HttpMethod.Head, request, TagPoll.HolderPatience) { Architecture = Platform.Node.Architecture };
        using var answer = (await peers.SendAsync(head, Peer.Of(member), cancellationToken)).Answer;
        var address = member.Address.ToString();
        if (answer.Outcome == PeerOutcome.Found && (request.Digest ?? answer.Digest) is { } digest)
        {
            return Holding(member.Name, address, member.Zone, announced, TagVersion.Parse(digest, answer.TagVersion));
        }

        if (answer.IsWithheld)
        {
            return Withholding(member.Name, address, member.Zone);
        }

        return new HolderReport(member.Name, address, member.Zone, announced, answer.Outcome == PeerOutcome.Absent ? false : null);
    }
}
