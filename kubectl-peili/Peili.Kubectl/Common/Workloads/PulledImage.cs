using Peili.Oci;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>Compares the image of a pod with the name that an agent reports for a pull.</summary>
internal static class PulledImage
{
    /// <summary>An agent may report a host in another case than the pod has it, and omits a tag beside a digest.</summary>
    public static bool IsSame(ImageReference own, ImageReference pulled) =>
        own.HasSameRepository(pulled) && own.Digest == pulled.Digest && (own.Digest is not null || own.Tag == pulled.Tag);
}
