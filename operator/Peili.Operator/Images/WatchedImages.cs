using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>
/// The images of all ImageSets, which agents are told to watch. From then on their status has what each of them stands for on their node, and they announce when that changes. So nobody
/// has to be asked for it again and again.
/// </summary>
internal sealed class WatchedImages(ClusterCache cache, AgentReports reports, AgentAddresses addresses, AgentClient agents, TimeProvider time)
    : INodeImages
{
    private const int DigestLength = 32;
    private const int AtOnce = 32;

    /// <summary>Time after which an agent is told again if its status does not show that it was told. One of an earlier release never will.</summary>
    private static readonly TimeSpan s_repeat = TimeSpan.FromMinutes(1);

    /// <summary>Time for which a node that does not answer counts as having what it had: agents and nodes are restarted.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(5);

    /// <summary>Time in which all agents answer what they have of new images.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, (ulong Version, DateTimeOffset At, bool IsOutdated)> _told = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Holdings> _known = new(StringComparer.Ordinal);
    private volatile Watch _watch = new(0, new Dictionary<string, int>());
    private DateTimeOffset _changedAt = time.GetUtcNow();

    /// <summary>Whether it is known of every node that answers what it has. Before, a node might get what it has.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>Takes what agents report, and tells those what to watch that do not know it. Returns true if there is news.</summary>
    public async Task<bool> TellAsync(CancellationToken cancellationToken)
    {
        var (wasSettled, watchBefore) = (IsSettled, _watch);
        ImageStatus[] all = [.. cache.ImageSets.Items.Values.SelectMany(SetObservation.ImagesOf)];
        string[] images = [.. all.Select(ImageReferences.Of).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        string[] kept = [.. all.Where(image => image.DeletedAt is not null).SelectMany(NamesOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var version = images.Length == 0 ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', [.. images, "", .. kept]))));
        var now = time.GetUtcNow();
        if (version != _watch.Version)
        {
            _watch = new Watch(version, images.Index().ToDictionary(image => image.Item, image => image.Index, StringComparer.Ordinal));
            _changedAt = now;
        }

        Node[] nodes = [.. cache.Nodes.Items.Values.Where(node => node.Mirror is not null)];
        var hasNews = Learn(nodes, now);
        var behind = nodes.Where(node => reports.Of(node.Name) is { IsReachable: true, Reply: { } reply } && reply.Watched != version).ToArray();
        IsSettled = now - _changedAt >= s_patience
            || (behind.All(node => IsOutdated(node.Name)) && nodes.All(node => reports.Of(node.Name) is not null || addresses.Of(node) is null));

        var request = new WatchRequest { Version = version };
        request.Images.AddRange(images);
        request.Kept.AddRange(kept);
        var untold = behind.Where(node => !(_told.TryGetValue(node.Name, out var told) && told.Version == version && now - told.At < s_repeat));
        await Parallel.ForEachAsync(untold, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (node, token) =>
        {
            var isOutdated = IsOutdated(node.Name);
            if (addresses.Of(node) is { } agent)
            {
                try
                {
                    await agents.WatchAsync(agent, request, token);
                    isOutdated = false;
                }
                catch (AgentUnreachableException exception)
                {
                    // Where it is not the release, its NodeMirrorStatus says why. It is told again.
                    isOutdated |= exception.IsUnknownMethod;
                }
            }

            _told[node.Name] = (version, now, isOutdated);
        });
        return hasNews || IsSettled != wasSettled || _watch != watchBefore;
    }

    public bool IsWatched(string image) => _watch.Positions.ContainsKey(image);

    /// <summary>Why a node cannot have images; null if it can, or its agent may be about to start.</summary>
    public string? WhyNot(Node node) =>
        addresses.Of(node) is null ? "no agent can run there"
        : IsOutdated(node.Name) ? "the agent is of a release without ImageSets"
        : reports.Of(node.Name)?.UnreachableSince is { } since && time.GetUtcNow() - since > s_memory ? "the agent does not respond"
        : null;

    public bool IsKnown(string node) => IsReachable(node) && _known.TryGetValue(node, out var holdings) && holdings.Watch == _watch;

    public bool IsReachable(string node) => reports.Of(node)?.IsReachable == true;

    public DateTimeOffset SeenAt(string node) => _known.TryGetValue(node, out var holdings) ? holdings.At : default;

    public ReadOnlySpan<byte> DigestOf(string node, string image)
    {
        if (!_known.TryGetValue(node, out var holdings) || !holdings.Watch.Positions.TryGetValue(image, out var position) || holdings.Digests.Length < (position + 1) * DigestLength)
        {
            return [];
        }

        var digest = holdings.Digests.Span.Slice(position * DigestLength, DigestLength);
        return digest.ContainsAnyExcept((byte)0) ? digest : [];
    }

    public string? MostHeld(string image) => _known.Keys.Where(node => LayersOf(node, image) != LayerState.PlatformMissing)
        .Select(node => TextOf(DigestOf(node, image))).OfType<string>()
        .CountBy(digest => digest, StringComparer.Ordinal).OrderByDescending(digest => digest.Value).FirstOrDefault().Key;

    /// <summary>A digest as text; null for none.</summary>
    public static string? TextOf(ReadOnlySpan<byte> digest) => digest.IsEmpty ? null : $"sha256:{Convert.ToHexStringLower(digest)}";

    public long SizeOf(string node, string image) =>
        _known.TryGetValue(node, out var holdings) && holdings.Watch.Positions.TryGetValue(image, out var position) && position < holdings.Sizes.Count ? holdings.Sizes[position] : 0;

    public LayerState LayersOf(string node, string image) =>
        _known.TryGetValue(node, out var holdings) && holdings.Watch.Positions.TryGetValue(image, out var position)
            ? holdings.Layers.ElementAtOrDefault(position)
            : LayerState.Complete;

    /// <summary>The names under which pods ask for an image: as in the spec, as admitted, and by digest.</summary>
    private static IEnumerable<string> NamesOf(ImageStatus image) =>
        image.Name.Contains('@', StringComparison.Ordinal) ? [image.Name, ImageReferences.Of(image)] : [image.Name, ImageReferences.Of(image), $"{image.Name}@{image.Digest}"];

    private bool IsOutdated(string node) => _told.TryGetValue(node, out var told) && told.IsOutdated;

    private bool Learn(Node[] nodes, DateTimeOffset now)
    {
        var hasNews = false;
        var names = nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var gone in _told.Keys.Where(node => !names.Contains(node)))
        {
            _told.TryRemove(gone, out _);
        }

        foreach (var gone in _known.Where(node => !names.Contains(node.Key) || (now - node.Value.At > s_memory && reports.Of(node.Key)?.IsReachable != true)))
        {
            hasNews |= _known.TryRemove(gone);
            _told.TryRemove(gone.Key, out _);
        }

        foreach (var name in names)
        {
            if (reports.Of(name) is { IsReachable: true, Reply: { } reply } report && reply.Watched == _watch.Version && reply.Watched != 0)
            {
                hasNews |= !_known.TryGetValue(name, out var before) || before.Watch != _watch || before.Digests != reply.WatchedDigests
                    || !before.Layers.SequenceEqual(reply.WatchedLayers);
                _known[name] = new Holdings(_watch, reply.WatchedDigests, reply.WatchedSizes, reply.WatchedLayers, report.AskedAt);
            }
        }

        return hasNews;
    }

    private sealed record Watch(ulong Version, IReadOnlyDictionary<string, int> Positions);

    private sealed record Holdings(
        Watch Watch, ByteString Digests, IReadOnlyList<long> Sizes, IReadOnlyList<LayerState> Layers, DateTimeOffset At);
}
