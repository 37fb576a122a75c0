using System.Text;
using System.Text.Json.Nodes;
using Peili.Delivery.Images;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// An image of a release for one architecture, with an ID of its own: its config has one more line break. kubelet records pulls by ID, and
/// refuses to start a copied image if it has pulled the same ID under another name. Removing an image also takes all names of its ID.
/// </summary>
internal sealed class ReleaseImage
{
    private readonly ImageArchive _archive;
    private readonly Dictionary<Descriptor, byte[]> _changed = [];

    public ReleaseImage(ImageArchive archive, ImageContent original)
    {
        _archive = archive;
        var config = AddChanged(original.Config, [.. ReadAll(original.Config), (byte)'\n']);
        var manifest = JsonNode.Parse(ReadAll(original.Manifest))!;
        manifest["config"] = config.ToJson();
        var target = AddChanged(original.Manifest, Encoding.UTF8.GetBytes(manifest.ToJsonString()));
        Content = new ImageContent(Indexes: [], target, config, original.Layers);
    }

    public ImageContent Content { get; }

    /// <summary>A <see cref="ReadBlob"/> of this image.</summary>
    public async Task ReadAsync(Descriptor blob, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        await using var stream = _changed.TryGetValue(blob, out var bytes)
            ? new MemoryStream(bytes)
            : _archive.Open(blob);
        stream.Position = offset;
        await stream.ReadExactlyAsync(buffer, cancellationToken);
    }

    private Descriptor AddChanged(Descriptor original, byte[] content)
    {
        var changed = ArchiveDescriptors.Describe(original.MediaType, content);
        _changed[changed] = content;
        return changed;
    }

    /// <summary>The archive has verified these blobs, and limited their size.</summary>
    private byte[] ReadAll(Descriptor blob)
    {
        using var stream = _archive.Open(blob);
        var bytes = new byte[blob.Size];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
