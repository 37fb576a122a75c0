using System.Net;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>A request body with a blob from an offset on. It reports each block that it has sent.</summary>
internal sealed class BlobContent(Stream content, long offset, long size, Action<int> onSent) : HttpContent
{
    private const int BlockSize = 256 * 1024;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        content.Position = offset;
        var block = new byte[Math.Min(BlockSize, size - offset + 1)];
        while (await content.ReadAsync(block, cancellationToken) is > 0 and var count)
        {
            await stream.WriteAsync(block.AsMemory(0, count), cancellationToken);
            onSent(count);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = size - offset;
        return true;
    }
}
