namespace Peili.Containerd;

/// <summary>The names in containerd's content store on disk. Check these for each new release.</summary>
public static class StoreLayout
{
    /// <summary>The folder of committed blobs, with a subfolder for each digest algorithm.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/store.go#L651"/>
    public const string BlobFolder = "blobs";

    /// <summary>The file with an ingest's reference: namespace, number and name.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/store.go#L669"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/metadata/content.go#L444"/>
    public const string RefFile = "ref";

    /// <summary>The file with the bytes that an ingest has received; a commit renames it.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/writer.go#L139"/>
    public const string DataFile = "data";

    /// <summary>The file with an ingest's expected size, absent if the size is unknown.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/store.go#L602"/>
    public const string TotalFile = "total";

    /// <summary>The file that is replaced when an ingest is closed without a commit.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/writer.go#L220"/>
    public const string UpdatedFile = "updatedat";
}
