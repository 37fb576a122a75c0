using Peili.Containerd.Configuration;

namespace Peili.Containerd;

/// <summary>The rules by which containerd pulls, unpacks and keeps images for kubelet. Check these for each new release.</summary>
public static class ImageBehavior
{
    extension(ReleaseNumber release)
    {
        /// <summary>The CRI pulls through the transfer service by default.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.1.0/internal/cri/config/config.go#L347"/>
        public bool PullsByTransfer => release >= new ReleaseNumber(2, 1, 0);

        /// <summary>Layers are decompressed by igzip if it is installed.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/pkg/archive/compression/compression.go#L266"/>
        public bool UsesIgzip => release.Major >= 2;

        /// <summary>The transfer service has the setting <c>max_concurrent_unpacks</c>.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.0/plugins/transfer/plugin.go#L213"/>
        public bool HasParallelUnpack => release >= new ReleaseNumber(2, 2, 0);

        /// <summary>Parallel unpacking on overlayfs loses whiteouts (containerd issue 13030; the link is the fix).</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.3/core/unpack/unpacker.go#L533"/>
        public bool ParallelUnpackKeepsDeletedFiles => release is (2, 2, <= 2);

        /// <summary>Parallel unpacking on overlayfs fails in a user namespace (containerd issue 13388; the links are the fix).</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.4/plugins/snapshots/overlay/plugin/plugin.go#L98"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.1/plugins/snapshots/overlay/plugin/plugin.go#L98"/>
        public bool ParallelUnpackFailsInUserNamespace => release is (2, 2, 3) or (2, 3, 0);

        /// <summary>The CRI reports an image to kubelet as pinned if any of its names has the label.</summary>
        /// <remarks>From 1.6.22 and 1.7.3 on, only the name that the CRI saw first counts.</remarks>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.25/pkg/cri/store/image/image.go#L238"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.10/pkg/cri/store/image/image.go#L233"/>
        public bool PinsByAnyName => release >= new ReleaseNumber(1, 7, 10) || release is (1, 6, >= 25);

        /// <summary>The default image of sandbox containers.</summary>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.5.14/pkg/cri/config/config_unix.go#L95"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.9/pkg/cri/config/config_unix.go#L95"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v1.7.0/pkg/cri/config/config_unix.go#L98"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.0.0/internal/cri/config/config.go#L73"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.2.0/internal/cri/config/config.go#L76"/>
        /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/internal/cri/config/config.go#L76"/>
        public string DefaultSandboxImage => release switch
        {
            { Major: 1, Minor: 5, Patch: >= 14 } => "registry.k8s.io/pause:3.5",
            { Major: 1, Minor: < 6 } => "k8s.gcr.io/pause:3.5",
            { Major: 1, Minor: 6, Patch: < 9 } => "k8s.gcr.io/pause:3.6",
            { Major: 1, Minor: 6 } => "registry.k8s.io/pause:3.6",
            { Major: 1 } => "registry.k8s.io/pause:3.8",
            { Major: 2, Minor: < 2 } => "registry.k8s.io/pause:3.10",
            { Major: 2, Minor: 2 } => "registry.k8s.io/pause:3.10.1",
            _ => "registry.k8s.io/pause:3.10.2",
        };
    }
}
