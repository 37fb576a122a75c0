using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>The blobs of an image on this machine.</summary>
internal interface IBlobSource
{
    /// <summary>Opens a blob as a seekable stream; null if it is absent. Several may be read at once.</summary>
    Stream? TryOpen(Descriptor blob);
}
