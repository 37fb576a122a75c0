using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Watching;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Cluster;

/// <summary>The operator's copy of the objects it works with.</summary>
internal sealed class ClusterCache
{
    /// <summary>What stands on everything that is the agents'.</summary>
    public const string AgentSelector = "app.kubernetes.io/part-of=peili,app.kubernetes.io/managed-by=peili-operator";

    private const string OperatorSelector = "app.kubernetes.io/name=peili,app.kubernetes.io/component=operator";

    private readonly List<(Func<CancellationToken, Task> Run, Func<CancellationToken, Task> WaitForSync, Func<bool> HasSynced)> _informers = [];
    private readonly List<Action> _invalidations = [];

    public ClusterCache(ApiClient client, OperatorOptions options, FailureLog log)
    {
        var ours = new ListOptions { Namespace = options.Namespace, LabelSelector = AgentSelector };
        var replicas = new ListOptions { Namespace = options.Namespace, LabelSelector = OperatorSelector };
        Mirrors = Add(new Informer<RegistryMirror>(client, CrdKinds.RegistryMirror, Of(new ListOptions()), TrimMirror));
        Nodes = Add(new Informer<Node>(client, Kinds.Node, Of(new ListOptions()), TrimNode));
        Statuses = Add(new Informer<NodeMirrorStatus>(client, CrdKinds.NodeMirrorStatus, Of(new ListOptions()), Trim));
        DaemonSets = Add(new Informer<DaemonSet>(client, Kinds.DaemonSet, Of(ours), Trim));
        Pods = Add(new Informer<Pod>(client, Kinds.Pod, Of(ours), TrimPod));
        OperatorPods = Add(new Informer<Pod>(client, Kinds.Pod, Of(replicas), Trim));
        Secrets = Add(new Informer<Secret>(client, Kinds.Secret, Of(new ListOptions { Namespace = options.Namespace }), Trim));
        ConfigMaps = Add(new Informer<ApiObject>(client, Kinds.ConfigMap, Of(ours), TrimConfigMap));
        Services = Add(new Informer<ApiObject>(client, Kinds.Service, Of(ours), Trim));
        ServiceAccounts = Add(new Informer<ApiObject>(client, Kinds.ServiceAccount, Of(ours), Trim));
        Namespaces = Add(new Informer<ApiObject>(client, Kinds.Namespace, Of(new ListOptions { FieldSelector = $"metadata.name={options.Namespace}" }), Trim));

        // Nothing waits for it: an operator may be newer than the definitions that it finds.
        ImageSets = new Informer<ImageSet>(client, CrdKinds.ImageSet, Of(new ListOptions()), Trim);
        LoadedImages = new Informer<LoadedImage>(client, CrdKinds.LoadedImage, Of(new ListOptions()), Trim);

        AgentPods = new AgentPods(Pods);

        InformerOptions Of(ListOptions objects) => log.OptionsFor(objects);
    }

    public Informer<RegistryMirror> Mirrors { get; }

    public Informer<ImageSet> ImageSets { get; }

    public Informer<LoadedImage> LoadedImages { get; }

    public Informer<Node> Nodes { get; }

    public Informer<NodeMirrorStatus> Statuses { get; }

    public Informer<DaemonSet> DaemonSets { get; }

    public Informer<Pod> Pods { get; }

    public AgentPods AgentPods { get; }

    public Informer<Pod> OperatorPods { get; }

    public Informer<Secret> Secrets { get; }

    public Informer<ApiObject> ConfigMaps { get; }

    public Informer<ApiObject> Services { get; }

    public Informer<ApiObject> ServiceAccounts { get; }

    public Informer<ApiObject> Namespaces { get; }

    /// <summary>Returns the pod of a node's agent, or null. Of several, a scheduled one counts first, then one that stays.</summary>
    public Pod? AgentPodOn(string node) => AgentPods.On(node).MaxBy(
        pod => (pod.Spec?.NodeName is not null, pod.Metadata.DeletionTimestamp is null, pod.Metadata.CreationTimestamp));

    /// <summary>Whether every first list is in.</summary>
    public bool HasSynced => _informers.TrueForAll(informer => informer.HasSynced());

    /// <summary>Waits for every first list: before, what is missing may well exist.</summary>
    public Task WaitForSyncAsync(CancellationToken cancellationToken) => Task.WhenAll(_informers.Select(informer => informer.WaitForSync(cancellationToken)));

    /// <summary>Lists all objects again, and waits as <see cref="WaitForSyncAsync"/> does.</summary>
    public Task RefreshAsync(CancellationToken cancellationToken)
    {
        _invalidations.ForEach(invalidate => invalidate());
        ImageSets.Invalidate();
        LoadedImages.Invalidate();
        return WaitForSyncAsync(cancellationToken);
    }

    /// <summary>Returns the name of the RegistryMirror that a node is labelled for, or null.</summary>
    public string? MirrorOf(string node) => Nodes.Items.GetValueOrDefault(new NamespacedName(null, node))?.Mirror;

    /// <summary>Calls the handler when the installation's namespace, or an object that the operator keeps in it, changes.</summary>
    public void SubscribeToInstallationObjects(Action changed)
    {
        Secrets.Subscribe(_ => changed());
        ConfigMaps.Subscribe(_ => changed());
        Services.Subscribe(_ => changed());
        ServiceAccounts.Subscribe(_ => changed());
        Namespaces.Subscribe(_ => changed());
    }

    /// <summary>Follows everything until the token fires.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        Together.RunAsync(cancellationToken, [.. _informers.Select(informer => informer.Run), ImageSets.RunAsync, LoadedImages.RunAsync]);

    private Informer<T> Add<T>(Informer<T> informer)
        where T : ApiObject
    {
        _informers.Add((informer.RunAsync, informer.WaitForSyncAsync, () => informer.HasSynced));
        _invalidations.Add(informer.Invalidate);
        return informer;
    }

    /// <summary>The affinity only names the node of a pod that is not scheduled.</summary>
    private static Pod TrimPod(Pod pod) =>
        Trim(AgentFlags.DropOthers(pod.Spec is { NodeName: not null } spec ? pod with { Spec = spec with { Affinity = null } } : pod));

    /// <summary>The managed fields show whether a value was chosen, or is a default.</summary>
    private static RegistryMirror TrimMirror(RegistryMirror mirror) => mirror with { Unknown = null };

    private static Node TrimNode(Node node) => Trim(node with { FieldManagers = node.FieldManagers });

    private static ApiObject TrimConfigMap(ApiObject item) => item.Metadata.Name == OwnImages.ConfigMap ? item : Trim(item);

    // What the records name is enough, for nobody writes these objects back. The managed fields alone are half of a node.
    private static T Trim<T>(T item)
        where T : ApiObject
    {
        item.Unknown = null;
        item.Metadata.Unknown = null;
        return item;
    }
}
