using Peili.Crds;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Writes loaded images from their nodes into an archive.</summary>
internal sealed class ImageDownloader(AgentLinks links, ArchiveWriter archive, Progress progress)
{
    public async Task DownloadAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        var content = image.Spec.Content ?? throw new LoadException($"the first upload of {image.Spec.Image} is not complete");
        var target = LoadedImages.TargetOf(content);
        progress.Say($"saving {image.Spec.Image}");
        var node = await FindHolderAsync(image, target, cancellationToken);
        var manifest = await links.UseAsync(node, agent => AddBlobsAsync(agent, image, cancellationToken), cancellationToken)
            ?? throw new LoadException($"{image.Spec.Image} has no manifest");
        archive.AddImage(image.Spec.Image, target, manifest, FormerDigests.TagOf(image));
    }

    /// <summary>Returns the first manifest.</summary>
    private async Task<ManifestDocument?> AddBlobsAsync(BlobClient agent, LoadedImage image, CancellationToken cancellationToken)
    {
        var manifests = await LoadedImages.FindManifestsAsync(
            image.Spec.Content!, blob => AddManifestAsync(agent, image, blob, cancellationToken));
        var parts = manifests.SelectMany(manifest => manifest.Document.Children).ToList();
        foreach (var (position, part) in parts.Index().Where(part => !archive.Contains(part.Item)))
        {
            progress.Count(position, parts.Count);
            await agent.GetAsync(
                image,
                part,
                async (body, token) => await archive.AddBlobAsync(part, await body.ReadAsStreamAsync(token), token),
                cancellationToken);
        }

        return manifests.Select(manifest => manifest.Document).FirstOrDefault(document => document.Config is not null);
    }

    private async Task<ManifestDocument> AddManifestAsync(
        BlobClient agent, LoadedImage image, Descriptor manifest, CancellationToken cancellationToken)
    {
        var bytes = await agent.ReadAsync(image, manifest, cancellationToken);
        if (!archive.Contains(manifest))
        {
            await archive.AddBlobAsync(manifest, new MemoryStream(bytes), cancellationToken);
        }

        return ManifestDocument.Parse(bytes);
    }

    /// <summary>Returns the first node that delivers the manifest. The status may still list a node that has just gone.</summary>
    private async Task<string> FindHolderAsync(LoadedImage image, Descriptor target, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var node in image.Status?.Nodes ?? [])
        {
            try
            {
                await links.UseAsync(node, agent => agent.ReadAsync(image, target, cancellationToken), cancellationToken);
                return node;
            }
            catch (AgentException failure)
            {
                failures.Add(failure.Message);
            }
        }

        throw new AgentException($"cannot save {image.Spec.Image}: {string.Join("; ", failures.DefaultIfEmpty("no node has a copy"))}");
    }
}
