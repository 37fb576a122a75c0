using Peili.Crds;
using Peili.Kubectl.Common.Agents;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The blobs that the nodes keep, according to one list of the LoadedImages. Those that 0.4.0 has loaded list none.</summary>
internal sealed class LoadedBlobs
{
    private readonly AgentLinks _links;
    private readonly Dictionary<string, (long Size, LoadedImage Image)> _blobs = new(StringComparer.Ordinal);

    public LoadedBlobs(AgentLinks links, IReadOnlyList<LoadedImage> images)
    {
        _links = links;
        Images = images;
        foreach (var image in images.Where(image => image.Status?.Nodes.Count > 0))
        {
            foreach (var blob in image.Spec.Content?.Blobs ?? [])
            {
                _blobs[blob.Digest] = (blob.Size, image);
            }
        }
    }

    public IReadOnlyList<LoadedImage> Images { get; }

    public LoadedImage? Find(ImageReference name)
    {
        var text = name.ToString();
        return Images.FirstOrDefault(image => image.Spec.Image == text);
    }

    /// <summary>Returns the loaded content that has the same index with further platforms, or else the given content.</summary>
    public LoadedContent Widen(LoadedContent content)
    {
        var stored = Images.Where(image => image.Status?.Nodes.Count > 0).Select(image => image.Spec.Content);
        return stored.FirstOrDefault(other => other?.Digest == content.Digest
            && other.Manifests.ToHashSet(StringComparer.Ordinal).IsProperSupersetOf(content.Manifests)) ?? content;
    }

    /// <summary>Returns null if no node keeps the blob.</summary>
    public long? SizeOf(Digest blob) => _blobs.TryGetValue(blob.ToString(), out var found) ? found.Size : null;

    public bool Contains(Descriptor blob) => SizeOf(blob.Digest) == blob.Size;

    /// <summary>Reads a manifest, an index or a config that the nodes keep.</summary>
    /// <exception cref="AgentException">None of them delivers it.</exception>
    public Task<byte[]> ReadAsync(Descriptor blob, CancellationToken cancellationToken) =>
        ReadAsync(_blobs[blob.Digest.ToString()].Image, blob, cancellationToken);

    /// <summary>Reads a manifest, an index or a config from a node with a copy of an image.</summary>
    /// <exception cref="AgentException">None of them delivers it.</exception>
    public async Task<byte[]> ReadAsync(LoadedImage image, Descriptor blob, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var node in image.Status?.Nodes ?? [])
        {
            try
            {
                return await _links.UseAsync(node, agent => agent.ReadAsync(image, blob, cancellationToken), cancellationToken);
            }
            catch (AgentException failure)
            {
                failures.Add(failure.Message);
            }
        }

        var reasons = string.Join("; ", failures.DefaultIfEmpty("no node has a copy"));
        throw new AgentException($"cannot read {image.Spec.Image}: {reasons}");
    }

    /// <summary>Returns the diff IDs of all layers of an image that has this layer. Its load has verified them.</summary>
    /// <exception cref="AgentException">No node delivers its manifests and configs.</exception>
    public async Task<IReadOnlyList<(Digest Layer, Digest DiffId)>> ReadDiffIdsAsync(Descriptor layer, CancellationToken cancellationToken)
    {
        var image = _blobs[layer.Digest.ToString()].Image;
        var manifests = await LoadedImages.FindManifestsAsync(
            image.Spec.Content!, async blob => ManifestDocument.Parse(await ReadAsync(image, blob, cancellationToken)));
        var pairs = new List<(Digest, Digest)>();
        foreach (var document in manifests.Select(manifest => manifest.Document).Where(document => document.Config is not null))
        {
            var config = ImageConfig.Parse(await ReadAsync(image, document.Config!.Value, cancellationToken));
            var diffIds = (config.DiffIds ?? []).Select(Digest.ParseOrNull).OfType<Digest>();
            pairs.AddRange(document.Layers.Select(part => part.Digest).Zip(diffIds));
        }

        return pairs;
    }
}
