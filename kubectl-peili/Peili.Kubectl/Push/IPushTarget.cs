using Peili.Oci;

namespace Peili.Kubectl.Push;

/// <summary>The cluster behind the push API.</summary>
internal interface IPushTarget
{
    /// <summary>Throws if no image of this name's repository could be loaded, so that the client sends no layer in vain.</summary>
    Task CheckRepositoryAsync(ImageReference name);

    /// <summary>Returns the size of a blob that the nodes keep; null if the client has to send it.</summary>
    Task<long?> FindBlobAsync(Digest digest);

    /// <summary>Returns a manifest that was pushed under this name, if pods can still run it; otherwise null.</summary>
    Task<byte[]?> FindManifestAsync(ImageReference name);

    /// <summary>Loads the image of a manifest or index in the buffer. Returns when pods can run it.</summary>
    Task LoadAsync(ImageReference name, Descriptor target);
}
