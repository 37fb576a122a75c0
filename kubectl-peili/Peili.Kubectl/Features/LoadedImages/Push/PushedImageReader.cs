using System.Net;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Reads a pushed image as one of an archive. The client has left out the blobs that the nodes have.</summary>
internal sealed class PushedImageReader(PushedFiles files, LoadedBlobs loaded)
{
    private readonly ArchiveBlobs _blobs = new(files, folder: "");

    /// <summary>Returns null for an artifact.</summary>
    /// <exception cref="PushException">The client has not sent a blob of the manifest.</exception>
    /// <exception cref="InvalidDataException">The image is broken.</exception>
    public async Task<ArchiveImage?> ReadAsync(ImageReference name, Descriptor target, CancellationToken cancellationToken)
    {
        var manifests = await ImageWalk.FindManifestsAsync(target, platform: null, ReadDocumentAsync);
        foreach (var manifest in manifests)
        {
            if (manifest.Document.Config is { } config)
            {
                await TryProvideAsync(config, cancellationToken);
            }

            // The parts of an index were checked when they were pushed.
            var absent = manifest.Document.Children.Where(part => files.TryAcquire(part.Digest) is null && !loaded.Contains(part)).ToList();
            if (manifest.Step.Indexes.Count > 0 || absent.Count == 0)
            {
                continue;
            }

            // Clients do not send the foreign layers of Windows.
            if (absent.TrueForAll(IsForeign))
            {
                return null;
            }

            throw new PushException(
                HttpStatusCode.BadRequest, "MANIFEST_BLOB_UNKNOWN", $"{absent[0].Digest} was not pushed, and no node has it. Push again");
        }

        return new PlatformReader(_blobs, loaded.Contains).Read(name, target);

        async Task<ManifestDocument?> ReadDocumentAsync(Descriptor blob) =>
            await TryProvideAsync(blob, cancellationToken) ? ManifestDocument.ParseOrNull(_blobs.ReadVerified(blob)) : null;
    }

    private static bool IsForeign(Descriptor layer) => layer.MediaType.Contains(".foreign.", StringComparison.Ordinal)
        || layer.MediaType.Contains(".nondistributable.", StringComparison.Ordinal);

    /// <summary>Takes a manifest or a config from the nodes, if the buffer lacks it. Returns false if they lack it too.</summary>
    private async Task<bool> TryProvideAsync(Descriptor blob, CancellationToken cancellationToken)
    {
        if (_blobs.Contains(blob))
        {
            return true;
        }

        if (!loaded.Contains(blob))
        {
            return false;
        }

        _blobs.Add(blob, await loaded.ReadAsync(blob, cancellationToken));
        return true;
    }
}
