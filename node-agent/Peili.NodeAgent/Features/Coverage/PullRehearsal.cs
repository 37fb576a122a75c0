using System.Security.Cryptography;
using Peili.AgentApi.Reports.Coverage;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>
/// Goes through one pull as an empty node would in an outage, but downloads no layer. Like a pull, it resolves the name by
/// <see cref="TagVersion.Choose"/> and takes each blob from any node, so an image needs no complete copy.
/// </summary>
internal sealed class PullRehearsal(string image, ContentRequest request, string architecture, QuerySources search, ISourceClient client)
{
    /// <summary>Where not all holders are asked, so many are at a time, until two are complete and every zone has a copy.</summary>
    private const int SampleSize = 6;

    /// <summary>Where all holders are asked, so many are at a time.</summary>
    private const int BatchSize = 32;

    /// <summary>The budget for the manifests and configs of one image. A usual image has three, of a few kilobytes.</summary>
    private const int MaxDocuments = 32;
    private const int MaxDocumentBytes = 2 * 1024 * 1024;

    private readonly SortedSet<string> _silent = new(StringComparer.Ordinal);

    /// <summary>The manifests and configs that were searched for; null for one that no node has delivered.</summary>
    private readonly Dictionary<Digest, byte[]?> _documents = [];
    private int _remainingBytes = MaxDocumentBytes;

    /// <summary>True if a search has run out of nodes to ask, although the directory may have more.</summary>
    private bool _hasUnaskedHolders;

    /// <summary>True for an image volume. containerd selects the platform in an index, but takes a single manifest of any.</summary>
    public bool IsVolume { get; init; }

    /// <summary>Returns the result. The policies are not applied.</summary>
    public async Task<ImageCopies> RunAsync(CancellationToken cancellationToken)
    {
        var (versions, isExhaustive) = await FindVersionsAsync(cancellationToken);
        if (TagVersion.Choose(versions.Select(entry => entry.Version)) is not { Digest: var digest })
        {
            return ImageCopies.Of(image, isExhaustive ? PullObstacle.NoHolder : PullObstacle.Unsure) with { Silent = [.. _silent] };
        }

        var holders = versions.Where(entry => entry.Version.Digest == digest)
            .OrderByDescending(entry => entry.Version.Completeness).ToList();
        List<Source> complete = [.. holders.Where(IsComplete).Select(entry => entry.Source)];
        var result = ImageCopies.Of(image, PullObstacle.None) with
        {
            Digest = digest.ToString(),
            Copies = CopiesOf(complete),
            IsSample = !isExhaustive || holders.Exists(entry => entry.Version.Completeness == ImageCompleteness.Unknown),
            OnlyOn = holders is [var only] ? only.Source.Node : null,
        };
        List<Source> sources = [.. holders.Select(entry => entry.Source)];
        if (complete.Count < Math.Min(2, holders.Count))
        {
            result = await CheckBlobsAsync(result, digest, sources, complete, cancellationToken);
            result = result with { IsSample = !isExhaustive || (result.IsSample && result.Copies.Count < holders.Count) };
        }

        if (result is { Obstacle: PullObstacle.None, OnlyOn: not null } && _hasUnaskedHolders)
        {
            result = result with { Obstacle = PullObstacle.Unsure, OnlyOn = null };
        }

        var hasWholeCopy = holders.Exists(entry => IsComplete(entry) && entry.Version.Gap == EntryGap.None);
        var mayHaveGap = holders.Exists(entry => entry.Version.Gap != EntryGap.None) || HasSeveralEntries();
        if (!hasWholeCopy && mayHaveGap && result.Obstacle is PullObstacle.None or PullObstacle.MissingBlobs)
        {
            var gap = await FindGapAsync(digest, sources, cancellationToken);
            result = result with { LacksFirstEntry = gap == EntryGap.FirstEntry, LacksOtherEntry = gap == EntryGap.OtherEntry };
        }

        return result with { Silent = [.. _silent] };
    }

    private static bool IsComplete((Source Source, TagVersion Version) entry) => entry.Version.Completeness == ImageCompleteness.Complete;

    private static bool IsSingleManifest(byte[] document)
    {
        var children = new List<Descriptor>();
        return Manifest.TryReadChildren(document, children) && !children.Exists(child => MediaTypes.IsManifest(child.MediaType));
    }

    private static ImageCopy[] CopiesOf(IEnumerable<Source> sources) =>
        [.. sources.Select(source => new ImageCopy(source.Node, source.Zone)).OrderBy(copy => copy.Node, StringComparer.Ordinal)];

    private async Task<(List<(Source Source, TagVersion Version)> Versions, bool IsExhaustive)> FindVersionsAsync(
        CancellationToken cancellationToken)
    {
        var (sources, isExhaustive) = await search.FindAsync(AnnouncedKeys.Of(request), cancellationToken);
        var versions = new List<(Source Source, TagVersion Version)>();
        foreach (var sample in sources.Chunk(search.AsksAllHolders ? BatchSize : SampleSize))
        {
            if (!search.AsksAllHolders && IsEnough(versions, sources))
            {
                return (versions, false);
            }

            var answers = await Task.WhenAll(
                sample.Select(source => TryAsync(source, client.DescribeAsync(source, request, cancellationToken))));
            versions.AddRange(sample.Zip(answers).Where(entry => entry.Second is not null).Select(entry => (entry.First, entry.Second!)));
        }

        _hasUnaskedHolders |= !isExhaustive && versions.Count < 2;
        return (versions, isExhaustive && _silent.Count == 0);
    }

    /// <summary>Returns true if the digest that would be chosen has two complete copies, and one in each zone that may have any.</summary>
    private static bool IsEnough(List<(Source Source, TagVersion Version)> versions, IReadOnlyList<Source> sources)
    {
        var chosen = TagVersion.Choose(versions.Select(entry => entry.Version))?.Digest;
        var copies = versions.FindAll(entry => entry.Version.Digest == chosen && IsComplete(entry));
        var zones = sources.Where(source => source.Address is not null).Select(source => source.Zone);
        return copies.Count >= 2 && !zones.Except(copies.Select(copy => copy.Source.Zone), StringComparer.Ordinal).Any();
    }

    /// <summary>Finds two sources of every blob. This also finds the complete copies of nodes that could not report their layers.</summary>
    private async Task<ImageCopies> CheckBlobsAsync(
        ImageCopies result, Digest root, List<Source> holders, List<Source> complete, CancellationToken cancellationToken)
    {
        var (platform, isExhaustive) = await ReadAsync(holders, read => FindPlatform(root, read), cancellationToken);
        var children = new List<Descriptor>();
        if (platform == PlatformImage.None || !Manifest.TryReadChildren(_documents[platform.Manifest], children))
        {
            return Fail(_documents.ContainsValue(null) ? PullObstacle.PlatformNotHeld : PullObstacle.PlatformNotBuilt);
        }

        var (missing, onlyOn, withAll) = (0, result.OnlyOn, holders.ToHashSet());
        foreach (var blob in children.Select(child => child.Digest).Append(platform.Manifest).Distinct())
        {
            var (found, isAll) = await FindAsync(blob, holders, 2, HasAsync, cancellationToken);
            withAll.RemoveWhere(holder => !found.Contains(holder));
            missing += found.Count == 0 ? 1 : 0;
            isExhaustive &= isAll || found.Count > 0;
            onlyOn ??= found is [var only] ? only.Node : null;
        }

        // A layer whose digest is not SHA-256 is not among the children, and no node serves it.
        return missing > 0 || platform.Completeness != ImageCompleteness.Complete
            ? Fail(PullObstacle.MissingBlobs) with { MissingBlobs = Math.Max(missing, 1) }
            : result with { Copies = CopiesOf(withAll.Union(complete)), OnlyOn = onlyOn };

        ImageCopies Fail(PullObstacle obstacle) => result with { Obstacle = isExhaustive ? obstacle : PullObstacle.Unsure, OnlyOn = null };

        async Task<bool> HasAsync(Source source, ContentRequest blob) =>
            complete.Contains(source) || await HasBlobAsync(source, blob, cancellationToken);
    }

    private async Task<bool> HasBlobAsync(Source source, ContentRequest blob, CancellationToken cancellationToken) =>
        await TryAsync(source, client.DescribeAsync(source, blob, cancellationToken)) is not null;

    /// <summary>Returns true if an index that was read has more than one entry for the platform.</summary>
    private bool HasSeveralEntries() => _documents.Values.OfType<byte[]>().Select(json => ManifestDocument.ParseOrNull(json))
        .Any(document => document is not null && Platform.Linux(architecture).ListFitting(document.Entries).Count > 1);

    private PlatformImage FindPlatform(Digest root, Func<Digest, byte[]?> read)
    {
        var takesAnyPlatform = IsVolume && read(root) is { } document && IsSingleManifest(document);
        return new PlatformContent(read, _ => true, takesAnyPlatform ? null : Platform.Linux(architecture)).Find(root);
    }

    /// <summary>Checks the other entries for the platform, of which each node may have another part.</summary>
    private async Task<EntryGap> FindGapAsync(Digest root, List<Source> holders, CancellationToken cancellationToken)
    {
        var isFound = new Dictionary<Digest, bool>();
        var unasked = new HashSet<Digest>();
        var platform = Platform.Linux(architecture);
        while (true)
        {
            var (gap, _) = await ReadAsync(holders, read => new PlatformContent(read, MayExist, platform).FindGap(root), cancellationToken);
            if (unasked.Count == 0)
            {
                return gap;
            }

            foreach (var blob in unasked)
            {
                isFound[blob] = (await FindAsync(blob, holders, 1, HasAsync, cancellationToken)).Found.Count > 0;
            }

            unasked.Clear();
        }

        bool MayExist(Digest blob)
        {
            if (!isFound.TryGetValue(blob, out var exists))
            {
                unasked.Add(blob);
                return true;
            }

            return exists;
        }

        Task<bool> HasAsync(Source source, ContentRequest blob) => HasBlobAsync(source, blob, cancellationToken);
    }

    /// <summary>Repeats an evaluation of the image, and fetches the documents that it lacked, until it needs no more.</summary>
    private async Task<(T Result, bool IsExhaustive)> ReadAsync<T>(
        List<Source> holders, Func<Func<Digest, byte[]?>, T> evaluate, CancellationToken cancellationToken)
    {
        var wanted = new HashSet<Digest>();
        var isExhaustive = true;
        while (true)
        {
            var result = evaluate(Read);
            if (wanted.Count == 0 || _documents.Count + wanted.Count > MaxDocuments)
            {
                return (result, isExhaustive && wanted.Count == 0);
            }

            foreach (var digest in wanted)
            {
                _documents[digest] = null;
                var (found, isAll) = await FindAsync(digest, holders, 1, FetchAsync, cancellationToken);
                isExhaustive &= (isAll || found.Count > 0) && _remainingBytes > 0;
            }

            wanted.Clear();
        }

        byte[]? Read(Digest digest)
        {
            if (!_documents.TryGetValue(digest, out var document))
            {
                wanted.Add(digest);
            }

            return document;
        }

        async Task<bool> FetchAsync(Source source, ContentRequest blob) =>
            (_documents[blob.Digest!.Value] = await ReadDocumentAsync(source, blob, cancellationToken)) is not null;
    }

    private async Task<byte[]?> ReadDocumentAsync(Source source, ContentRequest blob, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = await TryAsync(source, client.ReadAsync(source, blob, _remainingBytes, cancellationToken));
            _remainingBytes -= bytes?.Length ?? 0;
            return bytes is not null && Digest.Of(SHA256.HashData(bytes)) == blob.Digest ? bytes : null;
        }
        catch (InvalidDataException)
        {
            // The budget is used up, which makes the result unsure.
            _remainingBytes = 0;
            return null;
        }
    }

    /// <summary>Finds a number of nodes that have a blob: among the image's holders, and then in the directory.</summary>
    private async Task<(List<Source> Found, bool IsExhaustive)> FindAsync(
        Digest digest, List<Source> holders, int count, Func<Source, ContentRequest, Task<bool>> has, CancellationToken cancellationToken)
    {
        var blob = (request with { Path = request.Path with { Kind = ContentKind.Blob } }).At(digest);
        var found = new List<Source>();
        var first = holders.Take(2).ToList();
        if (await AddAsync(first))
        {
            return (found, false);
        }

        var (sources, isExhaustive) = await search.FindAsync(AnnouncedKeys.Of(digest), cancellationToken);
        var hasEnough = await AddAsync(sources.ExceptBy(first.Select(source => source.Node), source => source.Node));
        _hasUnaskedHolders |= !hasEnough && !isExhaustive;
        return (found, isExhaustive && !sources.Any(source => _silent.Contains(source.Node)));

        async Task<bool> AddAsync(IEnumerable<Source> candidates)
        {
            foreach (var source in candidates.TakeWhile(_ => found.Count < count))
            {
                if (await has(source, blob))
                {
                    found.Add(source);
                }
            }

            return found.Count == count;
        }
    }

    private async Task<T?> TryAsync<T>(Source source, Task<T?> answer)
        where T : class
    {
        try
        {
            return await answer;
        }
        catch (IOException)
        {
            lock (_silent)
            {
                _silent.Add(source.Node);
            }

            return null;
        }
    }
}
