using System.Collections.Concurrent;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>
/// The allowlist of the bootstrap listener: everything that the configured digests refer to. Only manifests that match their digest
/// extend it, so neither a client nor a peer can add to it.
/// </summary>
internal sealed class BootstrapCatalog(BootstrapOptions options, BootstrapSources sources, TimeProvider time)
{
    /// <summary>Clients can cause lookups in the cluster this often at most.</summary>
    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>By path, which has the repository, the kind and the digest.</summary>
    private readonly ConcurrentDictionary<RegistryPath, BootstrapPart> _parts = new();
    private readonly ConcurrentDictionary<RegistryPath, ManifestDocument> _documents = new();
    private readonly Lock _lock = new();
    private Task _refresh = Task.CompletedTask;
    private TaskCompletionSource _progress = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? _refreshedAt;

    /// <summary>Returns the part that a request names; null if it is none of the images', or its manifest is not in the cluster.</summary>
    public async ValueTask<BootstrapPart?> FindAsync(RegistryPath path, string? registry, CancellationToken cancellationToken)
    {
        if (path.Reference.Digest is null || !options.Images.Any(image => image.Path.Repository == path.Repository
            && (registry is null || registry.Equals(image.Registry, StringComparison.OrdinalIgnoreCase))))
        {
            return null;
        }

        // A refresh can take seconds for platforms that no node has. Requests for other platforms do not wait for its end.
        var refresh = _parts.ContainsKey(path) ? Task.CompletedTask : Refresh();
        while (true)
        {
            var (progress, isOver) = (Volatile.Read(ref _progress).Task, refresh.IsCompleted);
            if (_parts.TryGetValue(path, out var part) || isOver)
            {
                return part;
            }

            await await Task.WhenAny(refresh, progress).WaitAsync(cancellationToken);
        }
    }

    private Task Refresh()
    {
        lock (_lock)
        {
            if (_refresh.IsCompleted && (_refreshedAt is not { } last || time.GetElapsedTime(last) >= s_refreshInterval))
            {
                _refreshedAt = time.GetTimestamp();
                _refresh = Task.Run(ReadImagesAsync);
            }

            return _refresh;
        }
    }

    private async Task ReadImagesAsync()
    {
        using var bound = new CancellationTokenSource(TransferTiming.OutageSearch, time);
        try
        {
            await Task.WhenAll(options.Images.Select(image => WalkAsync(image, bound.Token)));
        }
        catch (OperationCanceledException) when (bound.IsCancellationRequested)
        {
            // The next refresh continues with the manifests that are still missing.
        }
    }

    /// <summary>Reads all platforms side by side. A manifest that no node has delays no other one.</summary>
    private async Task WalkAsync(ContentRequest image, CancellationToken cancellationToken)
    {
        var walk = new ImageWalk(new Descriptor("", image.Digest!.Value, 0));
        var reads = walk.TakeAll().Select(ReadStepAsync).ToList();
        while (reads.Count > 0)
        {
            var read = await Task.WhenAny(reads);
            reads.Remove(read);
            var (step, document) = await read;
            var entries = document?.Entries.Where(entry => MediaTypes.IsManifest(entry.Descriptor.MediaType)) ?? [];
            if (walk.TryDescend(step, [.. entries]))
            {
                reads.AddRange(walk.TakeAll().Select(ReadStepAsync));
            }
        }

        async Task<(WalkStep Step, ManifestDocument? Document)> ReadStepAsync(WalkStep step) =>
            (step, await ReadAsync(image.At(step.Descriptor.Digest), cancellationToken));
    }

    /// <summary>Adds a manifest and its blobs. Returns null if no node has an intact copy.</summary>
    private async Task<ManifestDocument?> ReadAsync(ContentRequest manifest, CancellationToken cancellationToken)
    {
        if (_documents.TryGetValue(manifest.Path, out var known))
        {
            return known;
        }

        var bytes = await sources.ReadManifestAsync(manifest, cancellationToken);
        if (bytes is null || ManifestDocument.ParseOrNull(bytes) is not { } document)
        {
            return null;
        }

        Add(new BootstrapPart(manifest, document.MediaType, bytes.Length), document.Children);
        _documents[manifest.Path] = document;
        return document;
    }

    private void Add(BootstrapPart manifest, IReadOnlyList<Descriptor> children)
    {
        foreach (var child in children.Where(child => !MediaTypes.IsManifest(child.MediaType)))
        {
            var blob = (manifest.Content with { Path = manifest.Content.Path with { Kind = ContentKind.Blob } }).At(child.Digest);
            _parts[blob.Path] = new BootstrapPart(blob, ContentTypes.Blob, child.Size);
        }

        _parts[manifest.Content.Path] = manifest;
        Interlocked.Exchange(ref _progress, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
