namespace Peili.Containerd;

/// <summary>Tells an image that was imported or built on the node from one that was pulled.</summary>
public static class ImportedImage
{
    private const string SourcePrefix = "containerd.io/distribution.source.";

    /// <summary>containerd 1 converts a pulled image of schema 1 into a manifest that has no source.</summary>
    private const string ConvertedLabel = "io.containerd.image/converted-docker-schema1";

    /// <summary>k3s and RKE2 give the images of their archives a source, and one of these labels. A pull removes it.</summary>
    private static readonly string[] s_archiveLabels = ["io.cattle.k3s.pinned", "io.cattle.rke2.pinned"];

    /// <summary>Returns true if a name has the given target, and no pull has brought that target.</summary>
    /// <exception cref="Grpc.Core.RpcException">containerd fails.</exception>
    public static async Task<bool> IsImportAsync(ContainerdClient client, string name, Digest target, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (await client.GetImageLabelsAsync(name, target, cancellationToken) is not { } labels || labels.ContainsKey(ConvertedLabel))
        {
            return false;
        }

        if (Array.Exists(s_archiveLabels, labels.ContainsKey))
        {
            return true;
        }

        var content = await client.GetContentInfoAsync(target, cancellationToken);
        return content is not null && !content.Labels.Keys.Any(label => label.StartsWith(SourcePrefix, StringComparison.Ordinal));
    }
}
