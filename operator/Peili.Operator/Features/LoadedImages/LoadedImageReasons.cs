namespace Peili.Operator.Features.LoadedImages;

/// <summary>
/// The reasons of the conditions of a LoadedImage. <c>make docs</c> writes their comments into docs/reference/reasons.md.
/// </summary>
internal static class LoadedImageReasons
{
    /// <summary><c>Ready</c> is true: the image has its copies.</summary>
    public const string Stored = nameof(Stored);

    /// <summary><c>Ready</c> and <c>Degraded</c> are true: fewer nodes can keep the image than <c>spec.copies</c> requires.</summary>
    /// <remarks>Add or uncordon nodes of its platform, or lower <c>spec.copies</c>.</remarks>
    public const string FewerCopies = nameof(FewerCopies);

    /// <summary><c>Degraded</c> is true: the only node has the only copy. <c>kubectl peili status</c> still exits with 0.</summary>
    /// <remarks>Keep the archive. The next node that joins gets a copy.</remarks>
    public const string SingleNode = nameof(SingleNode);

    /// <summary>
    /// <c>Degraded</c> is true: a node's agent does not respond, or does not mirror. A node that joins or restarts after the image was
    /// loaded has five minutes.
    /// </summary>
    /// <remarks>Repair that agent. Until then its pods get no image, or an earlier one.</remarks>
    public const string NameUnconfirmed = nameof(NameUnconfirmed);

    /// <summary><c>Degraded</c> is true: a RegistryMirror allows the name, but does not mirror it, or none mirrors it.</summary>
    /// <remarks>Change its <c>spec.registries</c> or <c>spec.filters</c>.</remarks>
    public const string NameExcluded = nameof(NameExcluded);

    /// <summary><c>Degraded</c> is true: containerd on a node with a copy cannot pin it.</summary>
    /// <remarks>Upgrade containerd to 1.6.25, 1.7.10 or newer.</remarks>
    public const string NotPinned = nameof(NotPinned);

    /// <summary><c>Degraded</c> is true: a node has the image, but another one cannot fetch its copy.</summary>
    /// <remarks>Open the peer port between the nodes.</remarks>
    public const string CopyStalled = nameof(CopyStalled);

    /// <summary><c>Ready</c> and <c>Degraded</c> are unknown: nodes are fetching their copies.</summary>
    public const string Copying = nameof(Copying);

    /// <summary><c>Ready</c> is false: copies are missing, and no other node can take them.</summary>
    /// <remarks>The message has a node and its error, which is usually a full disk.</remarks>
    public const string CopyFailed = nameof(CopyFailed);

    /// <summary><c>Ready</c> is false: no node whose agent responds has the image. After 30 seconds it is called lost.</summary>
    /// <remarks>Bring its nodes back, or load it again. If nothing needs it, run <c>kubectl peili unload IMAGE</c>.</remarks>
    public const string NoCopy = nameof(NoCopy);

    /// <summary><c>Ready</c> is false: the first upload is not complete.</summary>
    public const string NoContent = nameof(NoContent);

    /// <summary>A field is invalid.</summary>
    /// <remarks>Delete the object, and use <c>kubectl peili load</c>.</remarks>
    public const string InvalidImage = nameof(InvalidImage);

    /// <summary>No RegistryMirror allows the name, and the image is not admitted. Agents do not resolve it, but its copies stay.</summary>
    /// <remarks>Add a prefix to <c>spec.loadedImages.prefixes</c>, or unload the image.</remarks>
    public const string NameNotAllowed = nameof(NameNotAllowed);

    /// <summary>The name belongs to Peili or to the sandbox image, which no prefix allows.</summary>
    /// <remarks>Use another name.</remarks>
    public const string NameReserved = nameof(NameReserved);

    /// <summary>
    /// The loaded images exceed <c>spec.loadedImages.maxSize</c>, or 2,000 names. This one is not admitted, and gets no new copies.
    /// </summary>
    /// <remarks>Unload images, or raise the size.</remarks>
    public const string OverBudget = nameof(OverBudget);

    /// <summary><c>Uploading</c> is true: an agent accepts the blobs.</summary>
    public const string UploadAccepted = nameof(UploadAccepted);

    /// <summary><c>Uploading</c> is unknown: the chosen agent has not confirmed the upload.</summary>
    /// <remarks>The message has its error.</remarks>
    public const string AwaitingAgent = nameof(AwaitingAgent);

    /// <summary><c>Uploading</c> is false: no node of the image's platforms has a ready agent that can load images.</summary>
    /// <remarks>Build the image for the nodes' platform, or check the agents.</remarks>
    public const string NoSuitableNode = nameof(NoSuitableNode);

    /// <summary><c>Uploading</c> is false: the same index is already loaded, but with other platforms.</summary>
    /// <remarks>Unload the name in the message, and load one archive that has all platforms.</remarks>
    public const string OtherPlatforms = nameof(OtherPlatforms);
}
