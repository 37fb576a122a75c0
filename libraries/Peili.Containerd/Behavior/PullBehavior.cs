using Peili.Containerd.Configuration;

namespace Peili.Containerd;

/// <summary>What the fetch engine assumes of containerd's pulls, and where containerd does it. Check these for each new release.</summary>
public static class PullBehavior
{
    /// <summary>The default of <c>max_concurrent_downloads</c>.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/internal/cri/config/config_unix.go#L34"/>
    public const int DownloadSlots = 3;

    /// <summary>A body that ends early is asked for again, from the first host on. This many responses in a row may have no byte.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/httpreadseeker.go#L28"/>
    public const int MaxEmptyResponses = 3;

    /// <summary>It writes to an ingest only when it has received this many bytes.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/content/helpers.go#L39"/>
    public const int IngestStep = 1024 * 1024;

    /// <summary>The folder of the content store that has a folder for each ingest.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/plugins/content/local/store.go#L658"/>
    public const string IngestFolder = "ingest";

    /// <summary>The header <c>Accept</c> with which it resolves a name. A download accepts one type of manifest only.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.4/core/remotes/docker/resolver.go#L165"/>
    public const string ResolutionAccept =
        $"{MediaTypes.DockerManifest}, {MediaTypes.DockerManifestList}, {MediaTypes.OciManifest}, {MediaTypes.OciIndex}, */*";

    /// <summary>The largest manifest that it resolves, in bytes.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.4/core/remotes/docker/resolver.go#L64"/>
    public const int MaxManifestSize = 4 * 1048 * 1048;

    /// <summary>The time that it waits for the headers of a response, from 2.3 on. Earlier releases have no such limit.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/registry.go#L267"/>
    public static TimeSpan HeaderTimeout { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Returns true if <see cref="HeaderTimeout"/> applies.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/registry.go#L267"/>
    public static bool HasHeaderTimeout(ReleaseNumber release) => release >= new ReleaseNumber(2, 3, 0);

    /// <summary>Returns the default of <c>image_pull_progress_timeout</c>: it cancels a pull that gets no byte for this long.</summary>
    /// <remarks>1.6 has no such limit, and is treated as the newest.</remarks>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.9/pkg/cri/config/config_unix.go#L112"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.10/pkg/cri/config/config.go#L52"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/internal/cri/config/config.go#L63"/>
    public static TimeSpan ProgressTimeoutOf(ReleaseNumber? release) => TimeSpan.FromMinutes(release is (1, 7, <= 9) ? 1 : 5);

    /// <summary>Returns true if it holds a download slot for each request. Before 2.1 it holds one for each blob.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/fetcher.go#L461"/>
    public static bool HasSlotPerRequest(ReleaseNumber release) => release >= new ReleaseNumber(2, 1, 0);

    /// <summary>Returns the name of the ingest in which a pull receives a layer.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/handlers.go#L100"/>
    public static string IngestNameOf(Digest layer) => $"layer-{layer}";
}
