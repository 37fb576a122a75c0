using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Images;
using Peili.Operator.Resources;

namespace Peili.Operator.Tests.Images;

/// <summary>
/// A registry with one tag, kubelets and agents around <see cref="SetPlanner"/>, on virtual time. The nodes behave like the worst real
/// ones: containerd 2 stores a tag before it finds that the platform is missing, and in an outage an agent of 0.2.0 answers with the
/// node's own image, or with that of any peer.
/// </summary>
internal sealed class ModelCluster : INodeImages
{
    public const string Tag = "registry.test/app:1";

    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(5);

    private readonly Random _random;
    private readonly List<Pod> _pods = [];
    private PullHistory _history = new();
    private ImageSet _set;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    public ModelCluster(IEnumerable<ModelNode> nodes, int copies = 0, int seed = 0, IReadOnlyList<string>? aliases = null)
    {
        _random = new Random(seed);
        Nodes = [.. nodes];
        _set = new ImageSet
        {
            Metadata = new ObjectMeta { Name = "test", Uid = "set", Generation = 1 },
            Spec = new ImageSetSpec { Images = [Tag, .. aliases ?? []], Copies = copies, CheckInterval = "2m", Parallelism = 4 },
        };
    }

    public List<ModelNode> Nodes { get; }

    public ModelImage Published { get; private set; } = new(1, ["amd64", "arm64"]);

    public bool IsRegistryDown { get; set; }

    public ImageSetStatus Status => _set.Status!;

    public List<string> Events { get; } = [];

    /// <summary>The number of pods that there ever were.</summary>
    public int AllPods { get; private set; }

    public Condition Condition(string type) => Status.Conditions.Single(condition => condition.Type == type);

    public void MoveTag(params string[] architectures) => Published = new ModelImage(Published.Version + 1, architectures);

    public void RestartOperator() => _history = new PullHistory();

    /// <summary>Lets time pass. <paramref name="eachStep"/> sees the cluster just after each status was written.</summary>
    public void Run(TimeSpan time, Action? eachStep = null)
    {
        for (var end = _now + time; _now < end; _now += s_step)
        {
            for (var index = 0; index < _pods.Count; index++)
            {
                if (_pods[index].Status is null && _random.Next(2) == 0)
                {
                    _pods[index] = _pods[index] with { Status = Pull(_pods[index]) };
                }
            }

            Reconcile();
            eachStep?.Invoke();
        }
    }

    public override string ToString() => string.Join('\n', Nodes.Select(node =>
        $"{node.Node.Name} {node.Fault} version {node.Image?.Version} {_history.FailureOf(node.Node, Tag)}"));

    bool INodeImages.IsWatched(string image) => true;

    bool INodeImages.IsKnown(string node) => true;

    bool INodeImages.IsReachable(string node) => true;

    DateTimeOffset INodeImages.SeenAt(string node) => _now;

    ReadOnlySpan<byte> INodeImages.DigestOf(string node, string image) =>
        Find(node).Image is { } held ? Convert.FromHexString(held.Digest["sha256:".Length..]) : [];

    string? INodeImages.MostHeld(string image) =>
        Nodes.Where(node => node.CanRun).GroupBy(node => node.Image!).MaxBy(holders => holders.Count())?.Key.Digest;

    long INodeImages.SizeOf(string node, string image) => Find(node).CanRun ? 3_000_000 : 0;

    LayerState INodeImages.LayersOf(string node, string image) =>
        Find(node) is { Image: not null, CanRun: false } ? LayerState.PlatformMissing : LayerState.Complete;

    private static ContainerState Error(string message) =>
        new() { Waiting = new ContainerWaiting { Reason = "ErrImagePull", Message = message } };

    private ModelNode Find(string name) => Nodes.Find(node => node.Node.Name == name)!;

    private void Reconcile()
    {
        var seen = new SetObservation(_set, [.. Nodes.Select(node => node.Node)], SetObservation.ImagesOf(_set), this)
        {
            Now = _now,
            Pods = [.. _pods],
        };
        var actions = SetPlanner.Plan(seen, _history);
        (_set, _history) = (_set with { Status = actions.Status }, actions.History);
        Events.AddRange(actions.Events.Select(recorded => recorded.Reason));
        _pods.RemoveAll(actions.Delete.Contains);
        foreach (var (node, _) in actions.Create)
        {
            _pods.Exists(pod => pod.Spec!.NodeName == node.Name).ShouldBeFalse();
            var metadata = new ObjectMeta { Uid = $"{++AllPods}", CreationTimestamp = _now };
            _pods.Add(new Pod { Metadata = metadata, Spec = new PodSpec { NodeName = node.Name } });
        }

        _pods.Count.ShouldBeLessThanOrEqualTo(_set.Spec.Parallelism);
    }

    private PodStatus Pull(Pod pod)
    {
        var node = Find(pod.Spec!.NodeName!);
        if (node.Fault == NodeFault.Evicts)
        {
            return new PodStatus { Phase = "Failed", Reason = "Evicted", Message = "The node had condition: [DiskPressure]." };
        }

        var state = Pull(node);
        var containers = _set.Spec.Images.Select(image => new ContainerStatus { Name = PullPod.ContainerOf(image), State = state });
        return new PodStatus { ContainerStatuses = [.. containers] };
    }

    private ContainerState Pull(ModelNode node)
    {
        var resolved = !IsRegistryDown ? Published
            : node.Image ?? Nodes.Where(peer => peer.CanRun).OrderBy(_ => _random.Next()).FirstOrDefault()?.Image;
        if (node.Fault == NodeFault.NoNetwork || resolved is null)
        {
            return Error("failed to resolve image: dial tcp: i/o timeout");
        }

        if (node.Fault == NodeFault.FullDisk)
        {
            return Error("failed to copy: write /var/lib/containerd/data: no space left on device");
        }

        node.Image = resolved;
        return node.CanRun
            ? new ContainerState { Terminated = new ContainerTerminated { Reason = "Completed" } }
            : Error("rpc error: code = NotFound desc = failed to pull and unpack image: no match for platform in manifest: not found");
    }
}
