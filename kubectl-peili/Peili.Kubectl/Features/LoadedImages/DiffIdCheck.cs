using System.Collections.Concurrent;
using System.Security.Cryptography;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Archives;
using Peili.Kubernetes.Rest;
using Peili.Oci;
using ZstdSharp;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>
/// Verifies that compressed layers unpack to what their config states. containerd would notice only when a pod needs the image, and by
/// then the image has replaced a good one. Thread-safe.
/// </summary>
internal sealed class DiffIdCheck : IDisposable
{
    /// <summary>A smaller layer is decompressed faster than a node is asked.</summary>
    private const long MinSizeToAsk = 16 * 1024 * 1024;

    private const int BlockSize = 64 * 1024;

    private readonly ConcurrentDictionary<Digest, Digest> _diffIds = new();

    /// <summary>Each decompression takes a processor, and with zstd up to 128 MiB.</summary>
    private readonly SemaphoreSlim _slots = new(2);

    /// <exception cref="InvalidDataException">A layer is corrupt, or has another diff ID.</exception>
    public async Task VerifyAsync(ArchiveImage image, LoadedBlobs loaded, CancellationToken cancellationToken)
    {
        var pairs = image.Entries.SelectMany(entry => entry.Content.Layers.Zip(entry.DiffIds));
        foreach (var (layer, stated) in pairs)
        {
            await using var content = image.Source.TryOpen(layer);
            var actual = await FindDiffIdAsync(layer, content, loaded, cancellationToken);
            if (actual != stated)
            {
                throw new InvalidDataException("its config has a wrong diff ID, so no node could unpack the image: the layer "
                    + $"{layer.Digest} unpacks to {actual}, not to {stated}");
            }
        }
    }

    public void Dispose() => _slots.Dispose();

    private static Digest Compute(Descriptor layer, Stream content, CancellationToken cancellationToken)
    {
        if (Hash(content, cancellationToken) != layer.Digest)
        {
            throw new InvalidDataException($"the content of {layer.Digest} does not match its digest, so the archive is corrupt");
        }

        try
        {
            using var plain = Spool.OpenDecompressed(content);
            return Hash(plain, cancellationToken);
        }
        catch (Exception failure) when (failure is ZstdException or EndOfStreamException or InvalidDataException)
        {
            throw new InvalidDataException($"no node could unpack the layer {layer.Digest}: {failure.Message}", failure);
        }
    }

    private static Digest Hash(Stream content, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var block = new byte[BlockSize];
        while (content.Read(block) is > 0 and var count)
        {
            cancellationToken.ThrowIfCancellationRequested();
            hash.AppendData(block, 0, count);
        }

        return Digest.Of(hash.GetHashAndReset());
    }

    private async Task<Digest> FindDiffIdAsync(Descriptor layer, Stream? content, LoadedBlobs loaded, CancellationToken cancellationToken)
    {
        // The digest of an uncompressed layer is its diff ID, and the agent verifies that.
        if (content is not null && Spool.Detect(content) == Compression.None)
        {
            return layer.Digest;
        }

        if (!_diffIds.ContainsKey(layer.Digest) && loaded.Contains(layer) && (content is null || layer.Size >= MinSizeToAsk))
        {
            try
            {
                foreach (var (other, diffId) in await loaded.ReadDiffIdsAsync(layer, cancellationToken))
                {
                    _diffIds[other] = diffId;
                }
            }
            catch (Exception failure) when (failure is AgentException or ApiException && content is not null)
            {
                // The layer itself gives the same answer, only later.
            }
        }

        if (_diffIds.TryGetValue(layer.Digest, out var known))
        {
            return known;
        }

        if (content is null)
        {
            throw new InvalidDataException($"it lacks the layer {layer.Digest}");
        }

        await _slots.WaitAsync(cancellationToken);
        try
        {
            var computed = await Task.Run(() => Compute(layer, content, cancellationToken), cancellationToken);
            _diffIds[layer.Digest] = computed;
            return computed;
        }
        finally
        {
            _slots.Release();
        }
    }
}
