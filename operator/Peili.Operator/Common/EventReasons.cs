namespace Peili.Operator.Common;

/// <summary>
/// The reasons of events that repeat no condition. <c>make docs</c> writes their comments into docs/reference/reasons.md.
/// </summary>
internal static class EventReasons
{
    /// <summary>On a RegistryMirror: no node reports an outage of the registry any more.</summary>
    public const string UpstreamRecovered = nameof(UpstreamRecovered);

    /// <summary>On a RegistryMirror: the API server rejects its status, which is therefore outdated.</summary>
    /// <remarks>Apply the manifests of this version, or repair the webhook in the message.</remarks>
    public const string StatusRefused = nameof(StatusRefused);

    /// <summary>
    /// On a RegistryMirror: the operator removed <c>privateImages: Serve</c>, which the API server had stored as a default.
    /// </summary>
    /// <remarks>To keep private images open to every pod in an outage, set the field again.</remarks>
    public const string DefaultRemoved = nameof(DefaultRemoved);

    /// <summary>On an ImageSet: a tag has a new digest, which the nodes now pull.</summary>
    public const string TagMoved = nameof(TagMoved);

    /// <summary>On an ImageSet: the registry no longer has an image. The nodes keep it.</summary>
    /// <remarks>Push the image again, or remove it from the set.</remarks>
    public const string DeletedAtRegistry = nameof(DeletedAtRegistry);

    /// <summary>
    /// On an ImageSet: a node could not <see href="../images.md#staging">stage</see> an image, so kubelet pulls it directly.
    /// </summary>
    /// <remarks>The message has the cause, such as a full disk.</remarks>
    public const string StagingSkipped = nameof(StagingSkipped);

    /// <summary>On a Node: the startup taint was removed, because the agent is ready.</summary>
    public const string AgentReady = nameof(AgentReady);

    /// <summary>On a Node: the startup taint was removed, although the ready agent has reported no peer for five seconds.</summary>
    /// <remarks>Check the <see href="../install.md#firewall">firewall</see>.</remarks>
    public const string NoPeerReached = nameof(NoPeerReached);

    /// <summary>On a Node: the startup taint was removed, because no RegistryMirror selects the node.</summary>
    public const string NotSelected = nameof(NotSelected);

    /// <summary>On a Node: the startup taint was removed, because no agent can run there.</summary>
    public const string Unsupported = nameof(Unsupported);

    /// <summary>On a Node: the startup taint was removed, although the agent is not ready after five minutes.</summary>
    /// <remarks><c>kubectl describe nodemirrorstatus NODE</c> has the reason.</remarks>
    public const string WaitedLongEnough = nameof(WaitedLongEnough);

    /// <summary>On a Node: the operator <see href="../air-gap.md#image-delivery">copied</see> Peili's images to it.</summary>
    public const string ImagesDelivered = nameof(ImagesDelivered);

    /// <summary>On a Node: the operator cannot copy Peili's images to it, and retries.</summary>
    /// <remarks>The message has the cause. See <see href="../troubleshooting.md#images-cannot-be-copied">the limits</see>.</remarks>
    public const string DeliveryFailed = nameof(DeliveryFailed);

    /// <summary>
    /// On a Node: it has the last copy of a loaded image, so <see href="../air-gap.md#drains">its drain or its release waits</see>.
    /// </summary>
    public const string DrainWaits = nameof(DrainWaits);

    /// <summary>On a Node: its drain or its release no longer waits, although it has the last copy of a loaded image.</summary>
    /// <remarks>Keep the node until <c>kubectl peili images</c> shows another copy, or save the image.</remarks>
    public const string DrainTimedOut = nameof(DrainTimedOut);

    /// <summary>On a LoadedImage: for 30 seconds, no node whose agent responds has had a copy.</summary>
    /// <remarks>Bring its nodes back, or load it again. If nothing needs it, run <c>kubectl peili unload IMAGE</c>.</remarks>
    public const string ImageLost = nameof(ImageLost);

    /// <summary>
    /// On a RegistryMirror: admission rejects or changes the pod that tests whether kubelet's credential provider can pull a repository.
    /// In an outage, pods without secrets do not get that repository from the nodes.
    /// </summary>
    /// <remarks>Exempt the pods with the label <c>peili.dev/provider-check</c> from the policy. The operator retries.</remarks>
    public const string ProviderCheckBlocked = nameof(ProviderCheckBlocked);

    /// <summary>On a Node: its agent was gone when the node was released, so a pod restored the hosts files.</summary>
    public const string CleanedUp = nameof(CleanedUp);

    /// <summary>On a Node: a hosts file still names the agent after the node was released.</summary>
    /// <remarks>Remove the agent from the file that the message names, or from the platform settings that write it.</remarks>
    public const string HostsLeft = nameof(HostsLeft);

    /// <summary>On a Node: the hosts files were not restored, usually because the node is down.</summary>
    /// <remarks>Run <c>peili-agent cleanup --keep-configured</c> there when the node is back. Talos restores them when it boots.</remarks>
    public const string NotReleased = nameof(NotReleased);

    /// <summary>
    /// On the Secret <c>peili-ca</c>: a step of the <see href="../security.md#rotation">rotation</see> of CA and cluster key is complete.
    /// </summary>
    public const string Rotation = nameof(Rotation);
}
