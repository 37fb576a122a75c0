using System.Text.Json;
using Peili.Crds;
using Peili.Delivery.Images;
using Peili.Kubectl.Agents;
using Peili.Kubectl.Api;
using Peili.Kubectl.Archives;
using Peili.Kubernetes.Serialization;
using Peili.Terminal;

namespace Peili.Kubectl.Loading;

/// <summary>Writes loaded images from their nodes into an archive.</summary>
internal sealed class ImageDownloader(Installation installation, ArchiveWriter archive, Progress progress)
{
    private const int MaxManifestLength = 4 * 1024 * 1024;

    public async Task DownloadAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        var content = image.Spec.Content ?? throw new LoadException($"the first upload of {image.Spec.Image} is not complete");
        var target = new Descriptor(content.MediaType, content.Digest, content.TargetSize);
        progress.Say($"saving {image.Spec.Image}");
        await using var agent = await ConnectAsync(image, target, cancellationToken);
        var manifests = new List<JsonElement>();
        var pending = new Queue<Descriptor>([target]);
        var listed = content.Manifests.ToHashSet(StringComparer.Ordinal);
        while (pending.TryDequeue(out var blob))
        {
            var json = await AddManifestAsync(agent, blob, cancellationToken);
            foreach (var child in json.Items("manifests").Where(child => listed.Remove(child.Text("digest") ?? "")))
            {
                pending.Enqueue(child.ToDescriptor());
            }

            if (json.Field("config").ValueKind == JsonValueKind.Object)
            {
                manifests.Add(json);
            }
        }

        var parts = manifests.SelectMany(manifest => manifest.Items("layers").Prepend(manifest.Field("config"))).ToList();
        foreach (var (position, part) in parts.Select(part => part.ToDescriptor()).Index().Where(part => !archive.Contains(part.Item)))
        {
            progress.Count(position, parts.Count);
            await agent.GetAsync(
                part,
                async (body, token) => await archive.AddBlobAsync(part, await body.ReadAsStreamAsync(token), token),
                cancellationToken);
        }

        var first = manifests.Count > 0 ? manifests[0] : throw new LoadException($"{image.Spec.Image} has no manifest");
        archive.AddImage(image.Spec.Image, target, first);
    }

    private static async Task<byte[]> ReadManifestAsync(BlobClient agent, Descriptor manifest, CancellationToken cancellationToken)
    {
        byte[] bytes = [];
        await agent.GetAsync(manifest, ReadAsync, cancellationToken);
        return bytes;

        async Task ReadAsync(HttpContent body, CancellationToken token)
        {
            await body.LoadIntoBufferAsync(MaxManifestLength, token);
            bytes = await body.ReadAsByteArrayAsync(token);
        }
    }

    private async Task<JsonElement> AddManifestAsync(BlobClient agent, Descriptor manifest, CancellationToken cancellationToken)
    {
        var bytes = await ReadManifestAsync(agent, manifest, cancellationToken);
        if (!archive.Contains(manifest))
        {
            await archive.AddBlobAsync(manifest, new MemoryStream(bytes), cancellationToken);
        }

        return JsonElement.Parse(bytes);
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
