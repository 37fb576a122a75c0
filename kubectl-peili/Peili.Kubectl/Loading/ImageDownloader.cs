using Peili.Crds;
using Peili.Kubectl.Agents;
using Peili.Kubectl.Api;
using Peili.Kubectl.Archives;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Loading;

/// <summary>Writes loaded images from their nodes into an archive.</summary>
internal sealed class ImageDownloader(Installation installation, ArchiveWriter archive, Progress progress)
{
    public async Task DownloadAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        var content = image.Spec.Content ?? throw new LoadException($"the first upload of {image.Spec.Image} is not complete");
        var target = new Descriptor(content.MediaType, ParseDigest(content.Digest), content.TargetSize);
        progress.Say($"saving {image.Spec.Image}");
        await using var agent = await ConnectAsync(image, target, cancellationToken);

        // An index may list further platforms, which were not loaded.
        var loaded = content.Manifests.Select(ParseDigest).Append(target.Digest).ToHashSet();
        var manifests = await ImageWalk.FindManifestsAsync(
            target,
            platform: null,
            async blob => loaded.Contains(blob.Digest) ? await AddManifestAsync(agent, blob, cancellationToken) : null);

        var parts = manifests.SelectMany(manifest => manifest.Document.Children).ToList();
        foreach (var (position, part) in parts.Index().Where(part => !archive.Contains(part.Item)))
        {
            progress.Count(position, parts.Count);
            await agent.GetAsync(
                part,
                async (body, token) => await archive.AddBlobAsync(part, await body.ReadAsStreamAsync(token), token),
                cancellationToken);
        }

        var first = manifests.FirstOrDefault(manifest => manifest.Document.Config is not null)
            ?? throw new LoadException($"{image.Spec.Image} has no manifest");
        archive.AddImage(image.Spec.Image, target, first.Document);
    }

    private static Digest ParseDigest(string text) => Digest.ParseOrNull(text)
        ?? throw new LoadException($"spec.content of the LoadedImage has \"{ArchivePath.Printable(text)}\", which is no SHA-256 digest");

    private static async Task<byte[]> ReadManifestAsync(BlobClient agent, Descriptor manifest, CancellationToken cancellationToken)
    {
        byte[] bytes = [];
        await agent.GetAsync(manifest, ReadAsync, cancellationToken);
        return bytes;

        async Task ReadAsync(HttpContent body, CancellationToken token)
        {
            await body.LoadIntoBufferAsync(Manifest.MaxLength, token);
            bytes = await body.ReadAsByteArrayAsync(token);
        }
    }

    private async Task<ManifestDocument> AddManifestAsync(BlobClient agent, Descriptor manifest, CancellationToken cancellationToken)
    {
        var bytes = await ReadManifestAsync(agent, manifest, cancellationToken);
        if (!archive.Contains(manifest))
        {
            await archive.AddBlobAsync(manifest, new MemoryStream(bytes), cancellationToken);
        }

        return ManifestDocument.Parse(bytes);
    }

    /// <summary>Connects to the first node that delivers the manifest. The status may still list a node that has just gone.</summary>
    private async Task<BlobClient> ConnectAsync(LoadedImage image, Descriptor target, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var node in image.Status?.Nodes ?? [])
        {
            BlobClient? agent = null;
            try
            {
                agent = await BlobClient.OpenAsync(installation, node, token: null, cancellationToken);
                await ReadManifestAsync(agent, target, cancellationToken);
                var connected = agent;
                agent = null;
                return connected;
            }
            catch (AgentException failure)
            {
                failures.Add(failure.Message);
            }
            finally
            {
                await (agent?.DisposeAsync() ?? ValueTask.CompletedTask);
            }
        }

        throw new AgentException($"cannot save {image.Spec.Image}: {string.Join("; ", failures.DefaultIfEmpty("no node has a copy"))}");
    }
}
