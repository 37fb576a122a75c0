namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// The reasons of the conditions and images of an ImageSet. <c>make docs</c> writes their comments into docs/reference/reasons.md.
/// </summary>
internal static class ImageSetReasons
{
    /// <summary><c>Ready</c> is true: all required nodes have every image.</summary>
    public const string Complete = nameof(Complete);

    /// <summary>
    /// <c>Ready</c> is true, but some nodes lack an image: at most a tenth of them, or nodes that joined or lost an image later.
    /// </summary>
    public const string RolledOut = nameof(RolledOut);

    /// <summary><c>Ready</c> is false: nodes are still pulling, and no pull has failed.</summary>
    public const string Pulling = nameof(Pulling);

    /// <summary><c>Ready</c> is false: each selected node is cordoned, or belongs to no RegistryMirror.</summary>
    /// <remarks>Check the node selectors of the ImageSet and of the RegistryMirrors.</remarks>
    public const string NoNodes = nameof(NoNodes);

    /// <summary><c>Ready</c> is false: none of the selected nodes can have images.</summary>
    /// <remarks>The message has the cause for each node.</remarks>
    public const string NoAvailableNodes = nameof(NoAvailableNodes);

    /// <summary><c>Ready</c> is false: fewer nodes can have images than <c>spec.copies</c> requires.</summary>
    /// <remarks>Lower <c>spec.copies</c>, or select more nodes.</remarks>
    public const string TooFewNodes = nameof(TooFewNodes);

    /// <summary><c>Ready</c> is false: <c>spec.workloads</c> selects no workload with an image to pull.</summary>
    /// <remarks>Check its namespaces, kinds and labels.</remarks>
    public const string NoWorkloads = nameof(NoWorkloads);

    /// <summary><c>Stalled</c> is true: <c>spec.images</c> is empty, and <c>spec.workloads</c> is unset.</summary>
    /// <remarks>Set one of them.</remarks>
    public const string NoImages = nameof(NoImages);

    /// <summary><c>Stalled</c> is false: the spec is valid.</summary>
    public const string Accepted = nameof(Accepted);

    /// <summary><c>Stalled</c> and <c>Degraded</c> are true: the spec is invalid.</summary>
    /// <remarks>Correct the field that the message names.</remarks>
    public const string InvalidSpec = nameof(InvalidSpec);

    /// <summary><c>Degraded</c> is false: no pull fails, and no copy is overdue.</summary>
    public const string AsExpected = nameof(AsExpected);

    /// <summary><c>Degraded</c> is false, but a listed image has no copy for an architecture of the selected nodes.</summary>
    /// <remarks>If pods need it there, use one set for each architecture. Otherwise narrow <c>spec.nodeSelector</c>.</remarks>
    public const string PlatformWithoutCopy = nameof(PlatformWithoutCopy);

    /// <summary>
    /// <c>Degraded</c> is false, but an index has <see href="../images.md#indexes-with-several-entries">several entries</see> for a
    /// platform, and no copy has all of them. The message names the containerd releases that may fail in an outage.
    /// </summary>
    /// <remarks>While the registry is up, run the command that <c>kubectl peili locate</c> prints.</remarks>
    public const string EntriesMissing = nameof(EntriesMissing);

    /// <summary>The operator may not read workloads.</summary>
    /// <remarks>Grant it the <see href="../images.md#images-of-workloads">optional role</see>.</remarks>
    public const string WorkloadsForbidden = nameof(WorkloadsForbidden);

    /// <summary>The API server fails to list a kind of workload. The operator retries.</summary>
    /// <remarks>The message has the error.</remarks>
    public const string WorkloadsUnreadable = nameof(WorkloadsUnreadable);

    /// <summary>The operator may not read pods, so the set does not see the images that admission adds or renames.</summary>
    /// <remarks>Apply the <see href="../images.md#images-of-workloads">optional role</see> of this release.</remarks>
    public const string PodsForbidden = nameof(PodsForbidden);

    /// <summary>A Secret that the set has pulled with is gone. The set makes no copies during an outage.</summary>
    /// <remarks>Create it again, or remove it from <c>spec.imagePullSecrets</c>.</remarks>
    public const string SecretMissing = nameof(SecretMissing);

    /// <summary>Nodes keep losing the image, usually to kubelet's garbage collection, and the set waits before it pulls again.</summary>
    /// <remarks>Free disk space on these nodes. A change of the set's spec ends the wait.</remarks>
    public const string ImageRemoved = nameof(ImageRemoved);

    /// <summary>Copies are on nodes whose agent does not respond. After five minutes other nodes get them.</summary>
    /// <remarks>Check these nodes and their agents.</remarks>
    public const string CopiesUnreachable = nameof(CopiesUnreachable);

    /// <summary>No node has the image any more, and a pull of the set has been running for over 30 s.</summary>
    /// <remarks>Check the events of the pod that the message names.</remarks>
    public const string NoCopyLeft = nameof(NoCopyLeft);

    /// <summary>The set has <c>spec.copies</c>, but a RegistryMirror of its nodes excludes an image. No node can pull the copies.</summary>
    /// <remarks>Change <c>spec.registries</c> or <c>spec.filters</c> of the RegistryMirror, or take the image out of the set.</remarks>
    public const string CopiesNotMirrored = nameof(CopiesNotMirrored);

    /// <summary>Too few holders <see href="../images.md#copies">pin</see> an image, so kubelet may delete it.</summary>
    /// <remarks>The message has the cause. Free disk space, select nodes with larger disks, or upgrade containerd.</remarks>
    public const string NotPinned = nameof(NotPinned);

    /// <summary>Admission renames an image in the set's pods, but not in the workload's. The copies have the wrong name.</summary>
    /// <remarks>Restart a workload that is older than the policy. Or exempt the operator's namespace, and create the set again.</remarks>
    public const string CopiesRenamed = nameof(CopiesRenamed);

    /// <summary>No pod of a selected workload has run this image yet, so the set does not pull it.</summary>
    public const string AwaitingPod = nameof(AwaitingPod);

    /// <summary>
    /// The credentials of the set cannot pull this image of a workload. <c>Ready</c> is false while that keeps the image below
    /// <c>spec.copies</c>.
    /// </summary>
    /// <remarks>
    /// Add a Secret to <c>spec.imagePullSecrets</c>. After a 404, the image may instead be
    /// <see href="../images.md#deleted-images">deleted</see>.
    /// </remarks>
    public const string PullDenied = nameof(PullDenied);

    /// <summary>All ImageSets together have more images than the agents watch.</summary>
    /// <remarks>Remove images. The message has the limit.</remarks>
    public const string TooManyImages = nameof(TooManyImages);

    /// <summary>kubelet's pull failed: wrong credentials, a missing tag, no connection, or a full disk.</summary>
    /// <remarks>The message has the node and the error.</remarks>
    public const string ErrImagePull = nameof(ErrImagePull);

    /// <summary>kubelet's pull failed, and kubelet waits before its next attempt.</summary>
    /// <remarks>See <c>ErrImagePull</c>.</remarks>
    public const string ImagePullBackOff = nameof(ImagePullBackOff);

    /// <summary>kubelet cannot parse the image's name.</summary>
    /// <remarks>Correct the name.</remarks>
    public const string InvalidImageName = nameof(InvalidImageName);

    /// <summary>kubelet reports that the registry is unavailable.</summary>
    /// <remarks>Check the registry. The pull is retried.</remarks>
    public const string RegistryUnavailable = nameof(RegistryUnavailable);

    /// <summary>The API server rejects the pod that pulls.</summary>
    /// <remarks>Adapt the pod to the <see href="../images.md#admission-policies">admission policy</see> in the message.</remarks>
    public const string PodRefused = nameof(PodRefused);

    /// <summary>kubelet does not start the pod that pulls.</summary>
    /// <remarks>Check the node and its kubelet.</remarks>
    public const string KubeletSilent = nameof(KubeletSilent);

    /// <summary>kubelet pulled the image, but containerd does not have it, because it was removed at once.</summary>
    /// <remarks>Free disk space on the node, so that kubelet stops removing images.</remarks>
    public const string ImageGone = nameof(ImageGone);

    /// <summary>The image is not built for the node's platform.</summary>
    /// <remarks>Build it for that platform, or exclude the node by <c>spec.nodeSelector</c>.</remarks>
    public const string PlatformMissing = nameof(PlatformMissing);

    /// <summary>The node keeps getting another digest than the set has, usually an older one during an outage.</summary>
    /// <remarks>Wait for the registry, or list the image by digest.</remarks>
    public const string OtherDigest = nameof(OtherDigest);

    /// <summary>Nodes have the image without some of its layers, and no other node has these. Another pull would not fetch them.</summary>
    /// <remarks>Run the <c>ctr</c> command in the message on one node. For Talos, the message has another way.</remarks>
    public const string LayersMissing = nameof(LayersMissing);

    /// <summary>containerd discards the image's layers, and the agent may not keep them.</summary>
    /// <remarks>
    /// Free disk space, or raise the <see href="../configure.md#kept-layers">budget</see>. The RegistryMirror must keep
    /// layers and share the image.
    /// </remarks>
    public const string LayersNotKept = nameof(LayersNotKept);
}
