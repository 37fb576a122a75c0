namespace Peili.LocalCluster.Containerd;

/// <summary>What a node's containerd configuration can differ in, besides its version.</summary>
public sealed record ContainerdSettings
{
    /// <summary>Layers are fetched in pieces of 8 MiB side by side, as Bottlerocket does by default.</summary>
    public static ContainerdSettings InPieces { get; } = new() { ConcurrentLayerFetchBuffer = 8 * 1024 * 1024 };

    /// <summary>Whether a namespace sees only the content it fetched itself (content_sharing_policy = "isolated").</summary>
    public bool IsolatedContent { get; init; }

    /// <summary>Whether layers are dropped from the content store once unpacked (discard_unpacked_layers).</summary>
    public bool DiscardUnpackedLayers { get; init; }

    /// <summary>
    /// Whether config_path is a list that continues with /etc/docker/certs.d, as on EKS and by default from containerd 2.2 on.
    /// </summary>
    public bool ConfigPathIsList { get; init; }

    /// <summary>
    /// From 512 bytes on, a layer is fetched in chunks of this size over parallel connections (concurrent_layer_fetch_buffer).
    /// Containerd 2.1 alone knows it.
    /// </summary>
    public int ConcurrentLayerFetchBuffer { get; init; }

    /// <summary>How many layers are unpacked at once (max_concurrent_unpacks). Containerd 2.2 and newer know it.</summary>
    public int ConcurrentUnpacks { get; init; } = 1;

    /// <summary>Environment variables of the daemon, such as HTTP_PROXY.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The path on the node of a file that has the settings for images, in place of those here; null for none.</summary>
    public string? Import { get; init; }

    /// <summary>Tables to append to the configuration file. A table that is there already cannot be opened again.</summary>
    public string ExtraToml { get; init; } = "";
}
