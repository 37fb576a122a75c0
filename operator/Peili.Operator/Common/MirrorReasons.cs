namespace Peili.Operator.Common;

/// <summary>
/// The reasons of the conditions of a RegistryMirror. <c>make docs</c> writes their comments into docs/reference/reasons.md.
/// </summary>
internal static class MirrorReasons
{
    /// <summary><c>Ready</c> is true: every selected node that supports mirroring mirrors.</summary>
    public const string Mirroring = nameof(Mirroring);

    /// <summary>
    /// <c>Ready</c> is true, but the nodes in the message do not mirror. In <c>Progressing</c>: all agents run the latest revision,
    /// except on nodes that are down.
    /// </summary>
    /// <remarks><c>kubectl describe nodemirrorstatus</c> has the reason of each node.</remarks>
    public const string RolledOut = nameof(RolledOut);

    /// <summary><c>Ready</c> is true, but the agents only inspect their nodes.</summary>
    /// <remarks>Read <c>kubectl get nodemirrorstatus</c>, then set <c>spec.mode: Mirror</c>.</remarks>
    public const string Inspecting = nameof(Inspecting);

    /// <summary><c>Ready</c> is true, but no node is selected, or other RegistryMirrors own all selected nodes.</summary>
    /// <remarks>Unless the pool is scaled to zero, check <c>spec.nodeSelector</c> and the condition <c>Conflicted</c>.</remarks>
    public const string NoNodes = nameof(NoNodes);

    /// <summary>
    /// <c>Progressing</c> is true: agents are being created or replaced. <c>Ready</c> is false until the rollout has reached the nodes.
    /// </summary>
    public const string RollingOut = nameof(RollingOut);

    /// <summary><c>Ready</c> is false: more than one node in ten has no verdict, or does not mirror.</summary>
    /// <remarks>If it lasts, run <c>kubectl describe nodemirrorstatus</c>.</remarks>
    public const string NodesNotReady = nameof(NodesNotReady);

    /// <summary><c>Ready</c> is false: none of the selected nodes supports mirroring.</summary>
    /// <remarks><c>status.flavors</c> has the reasons. Select other nodes.</remarks>
    public const string Unsupported = nameof(Unsupported);

    /// <summary><c>Stalled</c> is false: the spec is valid.</summary>
    public const string Accepted = nameof(Accepted);

    /// <summary><c>Stalled</c> and <c>Degraded</c> are true: the spec is invalid. The agents keep their current settings.</summary>
    /// <remarks>Correct the field that the message names.</remarks>
    public const string InvalidSpec = nameof(InvalidSpec);

    /// <summary><c>Progressing</c> is false: the annotation <c>peili.dev/paused</c> stops all changes.</summary>
    /// <remarks>Remove the annotation to <see href="../configure.md#pause-changes">resume</see>.</remarks>
    public const string Paused = nameof(Paused);

    /// <summary><c>Progressing</c> is true: the RegistryMirror is being deleted, and its nodes are being restored.</summary>
    /// <remarks>Keep the operator running until it is gone.</remarks>
    public const string Deleting = nameof(Deleting);

    /// <summary><c>Progressing</c> is true: nodes that are no longer selected are being released, or moved to another pool.</summary>
    public const string LeavingNodes = nameof(LeavingNodes);

    /// <summary>
    /// <c>Progressing</c> is true: a pod edits containerd's configuration on one node and restarts containerd. The Node gets an event with
    /// the same reason.
    /// </summary>
    public const string Remediating = nameof(Remediating);

    /// <summary><c>Degraded</c> is false: there is no problem.</summary>
    public const string AsExpected = nameof(AsExpected);

    /// <summary>
    /// <c>Degraded</c> is true: a Secret that the spec names, or a key of it, does not exist. The agents keep their current settings.
    /// </summary>
    /// <remarks>Create the Secret in the operator's namespace.</remarks>
    public const string ReferenceMissing = nameof(ReferenceMissing);

    /// <summary>
    /// <c>Degraded</c> is true: the API server rejects a write of the operator, because of an admission policy, a quota or missing rights.
    /// </summary>
    /// <remarks>Exempt the namespace from the policy, adapt <c>spec.agent</c> to it, or apply the manifests of this version.</remarks>
    public const string Refused = nameof(Refused);

    /// <summary><c>Degraded</c> is true: a reconcile keeps failing. The operator retries it.</summary>
    /// <remarks>Repair what the message names, such as a webhook or a damaged Secret.</remarks>
    public const string ReconcileFailed = nameof(ReconcileFailed);

    /// <summary>
    /// <c>Degraded</c> is true: the API server refuses to remove the startup taint of some nodes. Each Node gets an event with the same
    /// reason.
    /// </summary>
    /// <remarks>
    /// The message has the refusal. Use a taint that <see href="../configure.md#startup-taint">the platform lets the operator remove</see>.
    /// </remarks>
    public const string StartupTaintStays = nameof(StartupTaintStays);

    /// <summary><c>Degraded</c> is true: containerd lost the containers in the message in its restart. Remediation has stopped.</summary>
    /// <remarks>Check the node's pods. To continue, run <c>kubectl -n peili-system delete pod peili-remediate-NODE</c>.</remarks>
    public const string ContainersLost = nameof(ContainersLost);

    /// <summary>
    /// <c>Degraded</c> is true: the remediation of a node failed. Three failures, or one on a control plane, stop all remediation.
    /// </summary>
    /// <remarks>Read <c>kubectl -n peili-system logs peili-remediate-NODE</c>, repair the node, then delete that pod.</remarks>
    public const string RemediationFailed = nameof(RemediationFailed);

    /// <summary>
    /// <c>Degraded</c> is true: new agents do not become ready, so the rollout has stopped. The other nodes keep their old agents.
    /// </summary>
    /// <remarks>Repair the pod's error in the message, or <see href="../upgrade.md#roll-back">roll back</see>.</remarks>
    public const string RolloutStopped = nameof(RolloutStopped);

    /// <summary><c>Degraded</c> is true: agents do not become ready, although no rollout is running.</summary>
    /// <remarks>Repair the pod's error in the message.</remarks>
    public const string AgentsFailing = nameof(AgentsFailing);

    /// <summary>
    /// containerd's configuration prevents mirroring on some nodes. <c>Degraded</c> is true, except during a remediation. <c>Ready</c> is
    /// false if more than one node in ten does not mirror.
    /// </summary>
    /// <remarks>
    /// Apply the remedy of each node's <see href="#findings">finding</see>, or set <c>spec.containerd.remediation: Restart</c>.
    /// </remarks>
    public const string NeedsConfiguration = nameof(NeedsConfiguration);

    /// <summary><c>Degraded</c> is true: <c>spec.bootstrap</c> is set, but new nodes cannot start from their peers.</summary>
    /// <remarks>The message names a setting or an image, and the remedy (<see href="../outages.md#start-from-peers">setup</see>).</remarks>
    public const string BootstrapUnavailable = nameof(BootstrapUnavailable);

    /// <summary>
    /// <c>Degraded</c> is true: the spec is applied, but a registry's name or a cache's path in it cannot work, or it opens private images
    /// that <see href="../configure.md#settings-that-must-agree">another pool</see> protects.
    /// </summary>
    /// <remarks>The message names the <see href="../configure.md#settings-without-effect">setting</see> and its correction.</remarks>
    public const string IneffectiveSetting = nameof(IneffectiveSetting);

    /// <summary><c>Degraded</c> is false, but a field differs from another pool's, so that pods can get another image, or none.</summary>
    /// <remarks>Unless that is intended, <see href="../configure.md#settings-that-must-agree">repeat the field</see>.</remarks>
    public const string PoolsDiffer = nameof(PoolsDiffer);

    /// <summary><c>Degraded</c> is false, but a field belongs to a feature that is turned off.</summary>
    /// <remarks>Turn the feature on as the message describes, or remove the field.</remarks>
    public const string UnusedSetting = nameof(UnusedSetting);

    /// <summary><c>Conflicted</c> is false: no other RegistryMirror of the same priority owns a selected node.</summary>
    public const string NoConflict = nameof(NoConflict);

    /// <summary><c>Conflicted</c> is true: another RegistryMirror of the same priority owns nodes that this one selects.</summary>
    /// <remarks>Narrow one of the selectors, or set <c>spec.priority</c>.</remarks>
    public const string NodesHeldByOther = nameof(NodesHeldByOther);

    /// <summary><c>PodSecurityReady</c> is true: the namespace has the Pod Security level that agents need.</summary>
    public const string Privileged = nameof(Privileged);

    /// <summary><c>PodSecurityReady</c> is unknown: the operator is setting the Pod Security labels of the namespace.</summary>
    public const string BeingSet = nameof(BeingSet);

    /// <summary>
    /// <c>PodSecurityReady</c> is false: the namespace has no Pod Security label, so the cluster's default may reject agents.
    /// </summary>
    /// <remarks>Run the command in the message, or set <c>spec.podSecurity: Apply</c>.</remarks>
    public const string NoLabel = nameof(NoLabel);

    /// <summary><c>PodSecurityReady</c> is false: the Pod Security level of the namespace rejects agents.</summary>
    /// <remarks>Run the command in the message, or set <c>spec.podSecurity: Apply</c>.</remarks>
    public const string TooStrict = nameof(TooStrict);

    /// <summary><c>UpstreamAvailable</c> is true: no node reports an outage of a registry.</summary>
    public const string NoOutage = nameof(NoOutage);

    /// <summary><c>UpstreamAvailable</c> is unknown: none of the agents responds to the operator.</summary>
    /// <remarks>If it lasts, run <c>kubectl peili status</c>.</remarks>
    public const string NoAgentResponds = nameof(NoAgentResponds);

    /// <summary>
    /// <c>UpstreamAvailable</c> is false: a registry is down for at least one node. Images that no node holds cannot be pulled.
    /// </summary>
    /// <remarks>
    /// <c>status.outages</c> has the <see href="#outages">cause</see>. Keep images on the nodes until the registry is back.
    /// </remarks>
    public const string UpstreamDown = nameof(UpstreamDown);
}
