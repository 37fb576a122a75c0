using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Features.ImageSets;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Tests.Features.ImageSets;

/// <summary>
/// A registry with one moving tag, workloads, kubelets and agents around <see cref="SetPlanner"/>, on virtual time. The nodes behave like
/// the worst real ones: containerd 2 stores a tag before it finds that the platform is missing, and in an outage an agent answers
/// with the node's own image, or with that of any peer.
/// </summary>
internal sealed class ModelCluster : INodeImages, INodeStaging, INodePins
{
    public const string Tag = "registry.test/app:1";

    /// <summary>The registry answers 401 to the set for names that begin with this.</summary>
    public const string Private = "registry.test/private/";

    /// <summary>It answers 404 to the set for these.</summary>
    public const string Hidden = "registry.test/hidden/";

    /// <summary>With this <see cref="SecretContent"/> the registry treats the set as anonymous.</summary>
    public const string WrongPassword = "wrong";

    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(5);

    private readonly Random _random;
    private readonly List<Pod> _pods = [];
    private readonly Dictionary<string, string> _containers = [];
    private readonly Dictionary<string, Workload> _workloads = [];
    private readonly Dictionary<string, ModelImage> _started = [];
    private readonly Dictionary<string, IReadOnlyList<string>> _registryOnly = [];
    private readonly PodIndex _workloadPods = new();
    private PullHistory _history = new();
    private ImageSet _set;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    /// <summary>Makes a set that lists <paramref name="images"/>, by default <see cref="Tag"/>, and selects every workload.</summary>
    public ModelCluster(IEnumerable<ModelNode> nodes, int copies = 0, int seed = 0, IReadOnlyList<string>? images = null)
    {
        _random = new Random(seed);
        Nodes = [.. nodes];
        _set = new ImageSet
        {
            Metadata = new ObjectMeta { Name = "test", Uid = "set", Generation = 1 },
            Spec = new ImageSetSpec { Images = images ?? [Tag], Workloads = new(), Copies = copies, CheckInterval = "2m", Parallelism = 4 },
        };
    }

    public List<ModelNode> Nodes { get; }

    public ModelImage Published { get; private set; } = new(1, ["amd64", "arm64"]);

    public bool IsRegistryDown { get; set; }

    /// <summary>The images that the registry has deleted.</summary>
    public HashSet<string> Deleted { get; } = [];

    /// <summary>The images for which agents report a pod's "not found".</summary>
    public HashSet<string> NotFound { get; } = [];

    /// <summary>The Secrets that exist. With any of them in its spec, the set may pull every image.</summary>
    public HashSet<string> Secrets { get; } = [];

    public RegistryMirrorSpec Mirror { get; set; } = new();

    public string SecretContent { get; set; } = "first";

    /// <summary>If true, the set's pulls neither end nor fail.</summary>
    public bool PullsHang { get; set; }

    /// <summary>The nodes whose agent does not respond.</summary>
    public HashSet<string> Silent { get; } = [];

    public ImageSetStatus Status => _set.Status!;

    /// <summary>The digests that nodes are asked to pin.</summary>
    public IReadOnlySet<(string Node, string Digest)> Pins { get; private set; } = new HashSet<(string, string)>();

    /// <summary>If true, kubelet completes the pull of an image for another platform, as for a manifest without an index.</summary>
    public bool PullsAnyPlatform { get; set; }

    public List<string> Events { get; } = [];

    /// <summary>The number of pods that there ever were.</summary>
    public int AllPods { get; private set; }

    /// <summary>The number of the set's pulls in which a kubelet had to unpack an image, and so delayed other pods.</summary>
    public int SlowPulls { get; private set; }

    public Condition Condition(string type) => Status.Conditions.Single(condition => condition.Type == type);

    public void MoveTag(params string[] architectures) => Published = new ModelImage(Published.Version + 1, architectures);

    /// <summary>Moves the tag of an image that a pod has pulled.</summary>
    public void MoveTagOf(string image) => _started[image] = new ModelImage(_started[image].Version + 1000, ["amd64", "arm64"]);

    /// <summary>Records that admission has renamed the set's only image in the set's pods.</summary>
    public void AdmitAs(string reference) =>
        _set = _set with { Status = Status with { Images = [Status.Images.Single() with { AdmittedAs = reference }] } };

    /// <summary>Lets the tag stand for an earlier image again.</summary>
    public void MoveTagBack(ModelImage image) => Published = image;

    public void RestartOperator() => _history = new PullHistory();

    public void Edit(Func<ImageSetSpec, ImageSetSpec> change) =>
        _set = _set with { Spec = change(_set.Spec), Metadata = _set.Metadata with { Generation = _set.Metadata.Generation + 1 } };

    /// <summary>Creates or changes a Deployment.</summary>
    public void Deploy(string name, string image, bool isRolling = false) => _workloads[name] =
        new Workload { Metadata = new ObjectMeta { Name = name, Namespace = "shop" }, Images = [image], IsRolling = isRolling };

    public void Undeploy(string name) => _workloads.Remove(name);

    /// <summary>Gives the workloads with an image a pod that runs it, in place of the one before.</summary>
    public void StartPod(ModelNode node, string image)
    {
        foreach (var workload in _workloads.Values.Where(workload => workload.Images.Contains(image)))
        {
            StartPod(node, workload.Key.Name, image);
        }
    }

    /// <summary>Gives a workload a pod that runs the images which admission has given it.</summary>
    public void StartPod(ModelNode node, string workload, params string[] images)
    {
        _workloadPods.Set(WorkloadPods.Running(workload, images), _now);
        Array.ForEach(images, image => Bring(node, image));
    }

    public void StopPod(string workload) => _workloadPods.Remove(WorkloadPods.Running(workload));

    /// <summary>Has any pod pull an image, with credentials of its own.</summary>
    public void Bring(ModelNode node, string image)
    {
        _started.TryAdd(image, new ModelImage(1000 + _started.Count, ["amd64", "arm64"]));
        node.Images[image] = _started[image];
    }

    /// <summary>Lets time pass. <paramref name="eachStep"/> sees the cluster just after each status was written.</summary>
    public void Run(TimeSpan time, Action? eachStep = null)
    {
        for (var end = _now + time; _now < end; _now += s_step)
        {
            for (var index = 0; index < _pods.Count; index++)
            {
                if (!PullsHang && _pods[index].Status is null && _random.Next(2) == 0)
                {
                    _pods[index] = _pods[index] with { Status = Pull(_pods[index]) };
                }
            }

            Nodes.ForEach(Stage);
            Reconcile();
            eachStep?.Invoke();
        }
    }

    public override string ToString() => string.Join('\n', Nodes.Select(node =>
        $"{node.Node.Name} {node.Fault} {node.Staging} version {node.Image?.Version} {_history.FailureOf(node.Node, Tag)} "
        + $"has {string.Join(' ', node.Images.Keys.Where(node.Runs))} stages {string.Join(' ', node.Staged)}"));

    bool INodeImages.IsSettled(string image) => true;

    bool INodeImages.IsLeftOut(string image) => false;

    bool INodeImages.IsKnown(string node, string image) => true;

    bool INodeImages.IsReachable(string node) => true;

    bool INodeImages.IsSilent(string node) => Silent.Contains(node);

    bool INodeImages.WasNotFound(string image) => NotFound.Contains(image);

    DateTimeOffset INodeImages.SeenAt(string node) => _now;

    string INodeImages.PlatformOf(string node) => Find(node).Node.Platform;

    HeldImage? INodeImages.Find(string node, string image) => Find(node) is var found && found.Images.GetValueOrDefault(image) is { } held
        ? new HeldImage(image, held.Digest, 3_000_000, found.Runs(image) ? found.Layers : LayerState.PlatformMissing)
        {
            Gap = found.Gap,
            ForeignDigest = found.ForeignDigest,
        }
        : null;

    IReadOnlyList<string> INodeImages.HoldersOf(string image) =>
        [.. Nodes.Where(node => node.Images.GetValueOrDefault(image) is not null).Select(node => node.Node.Name)];

    uint INodeStaging.ProgressOf(string node) => Find(node).StagingProgress;

    StagingState? INodeStaging.StateOf(string node, string reference) =>
        Find(node) is { Staging: not ModelStaging.NeverConfirms } found && found.Staged.TryGetValue(reference, out var state)
            ? state
            : null;

    string? INodePins.ObstacleOf(Node node) => Find(node.Name).PinObstacle;

    string? INodePins.RefusalOf(string node, string digest) => Pins.Contains((node, digest)) ? Find(node).PinRefusal : null;

    private static ContainerState Error(string message) =>
        new() { Waiting = new ContainerWaiting { Reason = "ErrImagePull", Message = message } };

    private ModelNode Find(string name) => Nodes.Find(node => node.Node.Name == name)!;

    private void Reconcile()
    {
        var selected = new SelectedWorkloads([.. _workloads.Values.Select(each => (WorkloadKind.Deployment, each))]) { Pods = _workloadPods };
        var (images, problem) = SetImages.Of(_set, selected);
        var seen = new SetObservation(_set, [.. Nodes.Select(node => node.Node)], images, this)
        {
            Now = _now,
            Pods = [.. _pods],
            Staging = this,
            Pins = this,
            Mirrors = [new RegistryMirror { Metadata = new ObjectMeta { Name = "default" }, Spec = Mirror }],
            WorkloadProblem = problem,
            RunSince = selected.FindRunImages(),
            Secrets = new SetSecrets(_set, name => Secrets.Contains(name) ? SecretContent : null),
        };
        var actions = SetPlanner.Plan(seen, _history);
        (_set, _history) = (_set with { Status = actions.Status }, actions.History);
        Pins = actions.Pins ?? Pins;
        Events.AddRange(actions.Events.Select(recorded => recorded.Reason));
        _pods.RemoveAll(actions.Delete.Contains);
        foreach (var (node, pulled) in actions.Create)
        {
            _pods.Exists(pod => pod.Spec!.NodeName == node.Name).ShouldBeFalse();
            pulled.Count.ShouldBeInRange(1, PullPlan.MaxImagesOfPod);
            _registryOnly[node.Name] = _history.Pods[node.Name].Verifies;
            pulled.All(image => _set.Spec.Images.Contains(image) || _started.ContainsKey(image)).ShouldBeTrue("no pod has pulled it");
            var containers = PullPod.ContainersOf(pulled);
            containers.ToList().ForEach(container => _containers[container.Key] = container.Value);
            _pods.Add(new Pod
            {
                Metadata = new ObjectMeta { Uid = $"{++AllPods}", CreationTimestamp = _now },
                Spec = new PodSpec { NodeName = node.Name, Containers = [.. containers.Keys.Select(key => new Container { Name = key })] },
            });
        }

        foreach (var node in Nodes.Where(node => node.Staged.Count > 0 || _history.Staged.ContainsKey(node.Node.Name)))
        {
            node.Staged = (_history.Staged.GetValueOrDefault(node.Node.Name) ?? [])
                .ToDictionary(image => image.Reference, image => node.Staged.GetValueOrDefault(image.Reference, StagingState.Staging));
        }

        var staging = _history.Staged.Count(node => node.Value.Any(image => !image.IsOver));
        (_pods.Count + staging).ShouldBeLessThanOrEqualTo(_set.Spec.Parallelism);
    }

    /// <summary>An agent stages one image at a time, from a peer of its platform.</summary>
    private void Stage(ModelNode node)
    {
        if (node.Staged.FirstOrDefault(staged => staged.Value == StagingState.Staging).Key is { } reference
            && node.Staging is ModelStaging.Works or ModelStaging.DiskFull && _random.Next(2) == 0)
        {
            var (name, digest) = (reference.Split('@')[0], reference.Split('@')[1]);
            var hasSource = Nodes.Exists(peer =>
                peer.Node.Platform == node.Node.Platform && peer.Runs(name) && peer.Images[name]!.Digest == digest);
            node.Staged[reference] = node.Staging == ModelStaging.DiskFull || node.Fault == NodeFault.FullDisk ? StagingState.DiskFull
                : hasSource && node.Fault != NodeFault.NoNetwork ? StagingState.Staged
                : StagingState.NoSource;
        }
    }

    private PodStatus Pull(Pod pod)
    {
        var node = Find(pod.Spec!.NodeName!);
        if (node.Fault == NodeFault.Evicts)
        {
            return new PodStatus { Phase = "Failed", Reason = "Evicted", Message = "The node had condition: [DiskPressure]." };
        }

        var containers = pod.Spec.Containers!.Select(each => new ContainerStatus
        {
            Name = each.Name!,
            State = Pull(node, _containers[each.Name!]),
            ImageID = _containers[each.Name!] == Tag ? $"registry.test/app@{Published.Digest}" : null,
        });
        return new PodStatus { ContainerStatuses = [.. containers] };
    }

    private ContainerState Pull(ModelNode node, string image)
    {
        var before = node.Images.GetValueOrDefault(image);
        var mayUseNodes = !_registryOnly[node.Node.Name].Contains(image);
        var isKept = mayUseNodes && Status.Images.Any(each => each.Name == image && each.DeletedAt is not null);
        var isAnonymous = SecretContent == WrongPassword || !_set.Spec.ImagePullSecrets.Any(secret => Secrets.Contains(secret.Name));
        var resolved = !IsRegistryDown ? _started.GetValueOrDefault(image) ?? Published
            : before ?? Nodes.Where(peer => peer.Runs(image)).OrderBy(_ => _random.Next()).FirstOrDefault()?.Images[image];
        if (node.Fault == NodeFault.NoNetwork || resolved is null || (IsRegistryDown && !mayUseNodes))
        {
            return Error("failed to resolve image: dial tcp: i/o timeout");
        }

        if (!IsRegistryDown && isAnonymous && image.StartsWith(Private, StringComparison.Ordinal))
        {
            return Error("failed to resolve reference: unexpected status from HEAD request: 401 Unauthorized");
        }

        if (!IsRegistryDown && !isKept && (Deleted.Contains(image) || (isAnonymous && image.StartsWith(Hidden, StringComparison.Ordinal))))
        {
            return Error($"rpc error: code = NotFound desc = failed to resolve reference: {image}: not found");
        }

        if (node.Fault == NodeFault.FullDisk)
        {
            return Error("failed to copy: write /var/lib/containerd/data: no space left on device");
        }

        SlowPulls += before == resolved || node.Staged.GetValueOrDefault($"{image}@{resolved.Digest}") == StagingState.Staged ? 0 : 1;
        var hadWorkingImage = node.Runs(image);
        node.Images[image] = resolved;
        var runs = node.Runs(image);
        if (hadWorkingImage && !runs && node.MovesTagsBack)
        {
            node.Images[image] = before;
            node.ForeignDigest = resolved.Digest;
        }

        return runs || PullsAnyPlatform
            ? new ContainerState { Terminated = new ContainerTerminated { Reason = "Completed" } }
            : Error("rpc error: code = NotFound desc = failed to pull and unpack image: no match for platform in manifest: not found");
    }
}
