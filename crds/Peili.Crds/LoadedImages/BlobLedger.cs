using System.Runtime.InteropServices;

namespace Peili.Crds;

/// <summary>Sums up the size of images. Each distinct blob counts once, and bytes that an image does not list count as its own.</summary>
public sealed class BlobLedger
{
    private readonly Dictionary<(string Digest, long Size), (LoadedContent Content, int Names)> _images = [];
    private readonly Dictionary<LoadedBlob, int> _references = [];

    /// <summary>The size of the images in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a name of an image. Only the first name changes the size.</summary>
    public void Add(LoadedContent content)
    {
        ArgumentNullException.ThrowIfNull(content);
        ref var image = ref CollectionsMarshal.GetValueRefOrAddDefault(_images, (content.Digest, content.Size), out var exists);
        image.Names++;
        if (exists)
        {
            return;
        }

        image.Content = content;
        Bytes += UnlistedBytesOf(content);
        foreach (var blob in content.Blobs)
        {
            ref var references = ref CollectionsMarshal.GetValueRefOrAddDefault(_references, blob, out _);
            Bytes += references == 0 ? blob.Size : 0;
            references++;
        }
    }

    /// <summary>Removes a name that was added. Only the last name changes the size.</summary>
    public void Remove(LoadedContent content)
    {
        ArgumentNullException.ThrowIfNull(content);
        var key = (content.Digest, content.Size);
        var (counted, names) = _images[key];
        if (names > 1)
        {
            _images[key] = (counted, names - 1);
            return;
        }

        _images.Remove(key);
        Bytes -= UnlistedBytesOf(counted);
        foreach (var blob in counted.Blobs)
        {
            _references[blob]--;
            Bytes -= _references[blob] == 0 ? blob.Size : 0;
        }
    }

    private static long UnlistedBytesOf(LoadedContent content) =>
        Math.Max(0, content.Size - content.Blobs.Sum(blob => blob.Size));
}
