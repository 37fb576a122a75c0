namespace Peili.Containerd;

/// <summary>Tells an image that was imported or built on the node from one that was pulled.</summary>
public static class ImportedImage
{
    private const string SourcePrefix = "containerd.io/distribution.source.";

    private const string ChildPrefix = "containerd.io/gc.ref.content.";

    /// <summary>containerd 1 converts a pulled image of schema 1 into a manifest that has no source. Its layers get this label.</summary>
    private const string ConvertedLabel = "containerd.io/docker.schema1.empty-layer";

    /// <summary>k3s and RKE2 give the images of their archives a source, and one of these labels. A pull removes it.</summary>
    private static readonly string[] s_archiveLabels = ["io.cattle.k3s.pinned", "io.cattle.rke2.pinned"];

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns true if a name has the given target, and no pull has brought that target.</summary>
    /// <exception cref="Grpc.Core.RpcException">containerd fails.</exception>
    public static async Task<bool> IsImportAsync(ContainerdClient client, string name, Digest target, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        var record = await client.GetImageAsync(name, s_timeout, cancellationToken);
        if (record is not { } image || image.Target != target)
        {
            return false;
        }

        if (Array.Exists(s_archiveLabels, image.Labels.ContainsKey))
        {
            return true;
        }

        var content = await client.GetContentInfoAsync(target, s_timeout, cancellationToken);
        return content is not null
            && !content.Labels.Keys.Any(label => label.StartsWith(SourcePrefix, StringComparison.Ordinal))
            && !await IsConvertedAsync(client, content, cancellationToken);
    }

    private static async Task<bool> IsConvertedAsync(ContainerdClient client, ContentInfo manifest, CancellationToken cancellationToken)
    {
        foreach (var (_, value) in manifest.Labels.Where(label => label.Key.StartsWith(ChildPrefix, StringComparison.Ordinal)))
        {
            if (Digest.TryParse(value, out var digest)
                && await client.GetContentInfoAsync(digest, s_timeout, cancellationToken) is { } child
                && child.Labels.ContainsKey(ConvertedLabel))
            {
                return true;
            }
        }

        return false;
    }
}
