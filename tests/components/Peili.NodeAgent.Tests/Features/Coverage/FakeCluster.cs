using System.Net;
using Peili.AgentApi.Reports.Coverage;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Coverage;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Features.Coverage;

/// <summary>The directory and the agents of a cluster of any size, with one image. The node that asks holds nothing.</summary>
internal sealed class FakeCluster(TestImage image, int size) : ISourceClient
{
    private static readonly IPEndPoint s_address = new(IPAddress.Loopback, 1);

    /// <summary>The nodes, in three zones.</summary>
    public IReadOnlyList<Source> Nodes { get; } =
        [.. Enumerable.Range(0, size).Select(at => new Source($"n{at}", $"z{at % 3}", s_address))];

    /// <summary>The blobs of each node that has any.</summary>
    public Dictionary<Source, HashSet<Digest>> Blobs { get; } = [];

    /// <summary>The nodes that have the tag.</summary>
    public HashSet<Source> Tagged { get; } = [];

    /// <summary>The nodes that cannot report their layers.</summary>
    public HashSet<Source> Unreported { get; } = [];

    /// <summary>The nodes that do not respond.</summary>
    public HashSet<Source> Silent { get; } = [];

    /// <summary>True if no tracker lists the holders.</summary>
    public bool HasSilentTrackers { get; init; }

    /// <summary>The nodes that got a request.</summary>
    public HashSet<Source> Asked { get; } = [];

    public void AddCopy(Source node)
    {
        Tagged.Add(node);
        Blobs[node] = [.. image.Blobs.Keys];
    }

    public Task<ImageCopies> RehearseAsync(IReadOnlyList<string> withoutNodes, IReadOnlyList<string> withoutZones)
    {
        var query = new CopiesQuery("amd64", [image.Name], withoutNodes, withoutZones);
        var members = Nodes.Select(node => new LookupCandidate(node.Node, PeerAddress.From(s_address), node.Zone));
        var search = new QuerySources(new HolderSearch(ListAsync, [.. members]), new Source("self", "z0", null), query);
        return new PullRehearsal(image.Name, ContentRequest.Parse(image.Name)!, "amd64", search, this).RunAsync(CancellationToken.None);
    }

    public async Task<TagVersion?> DescribeAsync(Source source, ContentRequest request, CancellationToken cancellationToken)
    {
        if (await ReadAsync(source, request, int.MaxValue, cancellationToken) is null)
        {
            return null;
        }

        var content = new PlatformContent(digest => image.Blobs[digest], Blobs[source].Contains, Platform.Linux("amd64"));
        var isReported = request.Digest is null && !Unreported.Contains(source);
        var completeness = isReported ? content.Check(image.Target) : ImageCompleteness.Unknown;
        return new TagVersion(request.Digest ?? image.Target, completeness, DateTimeOffset.UnixEpoch);
    }

    public Task<byte[]?> ReadAsync(Source source, ContentRequest request, int maxLength, CancellationToken cancellationToken)
    {
        Asked.Add(source);
        return Silent.Contains(source)
            ? Task.FromException<byte[]?>(new IOException("no response"))
            : Task.FromResult(Holds(source, AnnouncedKeys.Of(request)) ? image.Blobs[request.Digest ?? image.Target] : null);
    }

    private bool Holds(Source node, DirectoryKey key) => key == DirectoryKey.OfName(image.Name)
        ? Tagged.Contains(node)
        : Blobs.GetValueOrDefault(node)?.Any(blob => AnnouncedKeys.Of(blob) == key) == true;

    /// <summary>As HolderLists of the overlay.</summary>
    private Task<HolderListing?> ListAsync(DirectoryKey key, CancellationToken cancellationToken)
    {
        var holders = Blobs.Keys.Where(node => Holds(node, key))
            .Select(node => new LookupCandidate(node.Node, PeerAddress.From(s_address), node.Zone)).ToList();
        var listed = HolderSearch.Spread(holders).Take(HolderListing.MaxHolders).ToList();
        var listing = new HolderListing("tracker", listed) { IsSure = true, HasMore = listed.Count < holders.Count };
        return Task.FromResult(HasSilentTrackers ? null : listing);
    }
}
