using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>The cluster behind the push API.</summary>
internal interface IPushTarget
{
    /// <summary>Throws if no image of this name's repository could be loaded, so that the client sends no layer in vain.</summary>
    Task CheckRepositoryAsync(ImageReference name);

    /// <summary>Returns the size of a blob that the nodes keep; null if the client has to send it.</summary>
    Task<long?> FindBlobAsync(Digest digest);

    /// <summary>Returns a config or another JSON document, from the buffer or the nodes; null for a layer or an unknown blob.</summary>
    Task<byte[]?> FindDocumentAsync(Digest digest);

    /// <summary>Returns the manifest of a name; null if there is none.</summary>
    /// <param name="name">With a tag or a digest.</param>
    /// <param name="mayReplacePush">True if the client may leave out its push once it has found the manifest.</param>
    Task<byte[]?> FindManifestAsync(ImageReference name, bool mayReplacePush);

    /// <summary>Returns the tags of a name's repository, in order.</summary>
    Task<IReadOnlyList<string>> ListTagsAsync(ImageReference name);

    /// <summary>Loads the image of a manifest or index in the buffer. Returns when pods can run it.</summary>
    Task LoadAsync(ImageReference name, Descriptor target, CancellationToken clientGone);
}
