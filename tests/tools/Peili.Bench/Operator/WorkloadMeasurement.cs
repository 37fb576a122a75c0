using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Bench.Results;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Simulation;
using Peili.Reporting;

namespace Peili.Bench.Operator;

/// <summary>
/// The operator on 5,000 nodes, with ImageSets that keep two copies of the images of 10,000 workloads. First it makes the missing copies,
/// then 100 workloads get a new image. No controller ends their rollouts, so the sets then have the 2,000 images that are allowed.
/// Last, a new workload replaces an old one. A smaller cluster has all of these in proportion.
/// </summary>
internal sealed class WorkloadMeasurement(LargeCluster cluster, int nodes, Screen screen, CancellationToken cancellationToken)
{
    public const int MaxNodes = 5000;

    /// <summary>With a multiple of this many nodes, the numbers of images are even.</summary>
    public const int NodeStep = 100;

    private const int Replicas = 15;

    /// <summary>The node of the first pod and that of the copy each get a few lists, and report a few changes.</summary>
    private const int MaxCallsForNewWorkload = 20;

    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(15);
    private static readonly ResourceKind<ApiObject> s_deployments = ResourceKinds.Any("apps", "v1", "deployments", "Deployment", true);
    private static readonly ResourceKind<ApiObject> s_pods = ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true);

    private static readonly ResourceKind<ApiObject> s_sets =
        ResourceKinds.Any(CrdKinds.Group, CrdKinds.Version, CrdKinds.ImageSet.Plural, CrdKinds.ImageSet.Kind, isNamespaced: false);

    private readonly SimulatedAgent[] _agents = [.. cluster.Agents.All.OrderBy(agent => agent.Node, StringComparer.Ordinal)];
    private readonly List<(long Writes, double Seconds)> _windows = [];

    private int Workloads => 2 * nodes;

    private int Images => 1900 * nodes / MaxNodes;

    /// <summary>The first workloads have one pod and an image of their own. The others share images, on 15 nodes each.</summary>
    private int Unshared => 300 * nodes / MaxNodes;

    private int Changing => 100 * nodes / MaxNodes;

    private int Calls => _agents.Sum(agent => agent.Calls);

    public static async Task<IReadOnlyList<Figure>> RunAsync(int nodes, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step("starting an API server");
        await using var cluster = await LargeCluster.StartAsync(nodes, screen, cancellationToken);
        var measurement = new WorkloadMeasurement(cluster, nodes, screen, cancellationToken);
        await measurement.AddNodesAsync();
        await measurement.AddWorkloadsAsync();
        return await measurement.MeasureAsync();
    }

    /// <summary>Sets are chosen by the parity of a workload's number, and its image has the same.</summary>
    private int ImageOf(int workload) => workload < Unshared ? workload : Unshared + ((workload - Unshared) % (Images - Unshared));

    private async Task AddNodesAsync()
    {
        int[] numbers = [.. Enumerable.Range(0, nodes)];
        await cluster.AddNodesAsync([0], isLabelled: true, cancellationToken);
        await cluster.AddMirrorAsync(cancellationToken);
        await using (var first = OperatorProcess.Start(cluster.KubeConfig))
        {
            await first.WhileItRunsAsync(cluster.WaitReadyAsync(1, cancellationToken));
        }

        screen.Step($"adding {nodes} nodes with their statuses and pods");
        await cluster.AddNodesAsync(numbers[1..], isLabelled: true, cancellationToken);
        await cluster.AddStatusesAsync(numbers, cancellationToken);
        await cluster.AddPodsAsync(numbers, cancellationToken);
    }

    private async Task AddWorkloadsAsync()
    {
        screen.Step($"adding {Workloads} Deployments with {Images} images");
        await EachAsync(WorkloadObjects.Namespaces, number => CreateAsync(
            Kinds.Namespace, new JsonObject { ["metadata"] = new JsonObject { ["name"] = WorkloadObjects.NamespaceOf(number) } }));
        await EachAsync(Workloads, workload =>
            CreateAsync(s_deployments, WorkloadObjects.Deployment(workload, WorkloadObjects.ImageOf(ImageOf(workload), version: 0))));
        screen.Step("adding one pod of each");
        await EachAsync(Workloads, workload => RunPodAsync(workload, WorkloadObjects.ImageOf(ImageOf(workload), version: 0), version: 0));
        var random = new Random(38);
        for (var workload = 0; workload < Workloads; workload++)
        {
            foreach (var agent in random.GetItems(_agents, workload < Unshared ? 1 : Replicas))
            {
                agent.Images[WorkloadObjects.ImageOf(ImageOf(workload), version: 0)] = '1';
            }
        }

        Array.ForEach(_agents, agent => agent.Staging = StagingState.Staged);
    }

    private async Task RunPodAsync(int workload, string image, int version)
    {
        var pod = await CreateAsync(s_pods, WorkloadObjects.Pod(workload, image, version));
        await cluster.Client.PatchAsync(s_pods, pod.Key, Patch.Merge(WorkloadObjects.RunningStatus(image)), cancellationToken, "status");
    }

    private async Task<IReadOnlyList<Figure>> MeasureAsync()
    {
        await using var kubelets = new SimulatedKubelets(cluster.Client, cluster.Agents) { Period = TimeSpan.FromSeconds(1) };
        foreach (var image in Enumerable.Range(0, Images))
        {
            kubelets.Registry[WorkloadObjects.ImageOf(image, version: 0)] = '1';
            kubelets.Registry[WorkloadObjects.ImageOf(image, version: 1)] = '2';
        }

        await EachAsync(WorkloadObjects.Sets, number => CreateAsync(s_sets, WorkloadObjects.ImageSet(number)));
        screen.Step($"starting the operator; {Unshared} images lack their second copy");
        await using var process = OperatorProcess.Start(cluster.KubeConfig);
        var first = await WaitForCopiesAsync(process, changed: 0);
        var startBytes = cluster.Agents.Bytes;

        screen.Step($"{Changing} Deployments get a new image, and the first pod of each pulls it");
        await EachAsync(Changing, async workload =>
        {
            var image = WorkloadObjects.ImageOf(workload, version: 1);
            var key = new NamespacedName(WorkloadObjects.NamespaceOf(workload), WorkloadObjects.NameOf(workload));
            var patch = Patch.Merge(WorkloadObjects.Deployment(workload, image));
            await cluster.Client.PatchAsync(s_deployments, key, patch, cancellationToken);
            _agents[workload].Change(agent => agent.Images[image] = '2');
            await RunPodAsync(workload, image, version: 1);
        });
        var second = await WaitForCopiesAsync(process, Changing);
        var processorTime = process.Usage.ProcessorTime;
        var (delay, calls) = await AddWorkloadAsync(process, kubelets);

        var key = $"operator.{nodes}.workloads";
        var rate = _windows.Sum(window => window.Writes) / _windows.Sum(window => window.Seconds);
        return
        [
            new Figure(
                $"{key}.rss.mib", $"operator, {nodes} nodes and {Workloads} workloads, memory, highest",
                process.Usage.PeakResidentBytes / Units.Mebibyte, "MiB", Target.AtMost(190)),
            new Figure($"{key}.writes_s", "its writes a second", rate, "1/s", Target.AtMost(20)),
            new Figure($"{key}.writes_s_peak", "the same in the busiest 10 s", _windows.Max(each => each.Writes / each.Seconds), "1/s"),
            new Figure($"{key}.start.s", $"start until {Unshared} missing copies are made (goal: 150)", first.TotalSeconds, "s"),
            new Figure($"{key}.start.kb_node", "its messages meanwhile, for each agent", startBytes / 1000.0 / nodes, "kB"),
            new Figure($"{key}.change.s", $"{Changing} new images until each has two copies", second.TotalSeconds, "s"),
            new Figure($"{key}.cpu_s", "its processor time for both", processorTime.TotalSeconds, "s"),
            new Figure($"{key}.new.s", "a new workload's pod runs until its copy begins (goal: 15)", delay.TotalSeconds, "s"),
            new Figure($"{key}.new.calls", "calls to agents for that workload", calls, "", Target.AtMost(MaxCallsForNewWorkload)),
            new Figure($"{key}.pods", $"pods that it created for {Unshared + Changing + 1} copies and for checks", kubelets.AllPods, ""),
        ];
    }

    /// <summary>Returns the time until a second node begins to get the image, and the calls until the operator is idle again.</summary>
    private async Task<(TimeSpan Delay, int Calls)> AddWorkloadAsync(OperatorProcess process, SimulatedKubelets kubelets)
    {
        screen.Step("deleting a Deployment to make room in its set, and waiting until the sets have tried their credentials");
        var old = new NamespacedName(WorkloadObjects.NamespaceOf(0), WorkloadObjects.NameOf(0));
        await cluster.Client.DeleteAsync(s_deployments, old, cancellationToken);
        await WaitUntilIdleAsync(process, Images + Changing - 2);

        screen.Step("adding a Deployment with a new image");
        var image = WorkloadObjects.ImageOf(Images, version: 0);
        kubelets.Registry[image] = '1';
        var calls = Calls;
        var pods = kubelets.AllPods;
        await CreateAsync(s_deployments, WorkloadObjects.Deployment(Workloads, image));
        _agents[^1].Change(agent => agent.Images[image] = '1');
        await RunPodAsync(Workloads, image, version: 0);

        var start = Stopwatch.GetTimestamp();
        await process.WhileItRunsAsync(new Poll(s_deadline, s_look).UntilAsync(
            () => kubelets.AllPods > pods || Array.Exists(_agents, agent => agent.Staged.Images.Count > 0),
            () => "a node stages or pulls the new image",
            cancellationToken));
        var delay = Stopwatch.GetElapsedTime(start);
        await WaitUntilIdleAsync(process, Images + Changing - 1);
        return (delay, Calls - calls);
    }

    /// <summary>Waits until the sets have so many images, have pulled and copied all, and no agent was called for a window.</summary>
    private Task WaitUntilIdleAsync(OperatorProcess process, int expected)
    {
        var poll = new Poll(s_deadline, s_look);
        return process.WhileItRunsAsync(poll.UntilAsync(IsIdleAsync, () => "the sets are idle", cancellationToken));

        async Task<bool> IsIdleAsync()
        {
            var before = Calls;
            await Task.Delay(s_window, cancellationToken);
            var images = await ListImagesAsync();
            var done = images.Count(image => image is { Nodes: >= 2, PulledAt: not null });
            var isQuiet = Calls == before && Array.TrueForAll(_agents, agent => agent.Staged.Version == 0);
            screen.Step($"{done} of {expected} images are done; {Calls} calls; {OperatorMeasurement.Describe(process)}");
            return isQuiet && images.Count == expected && done == expected;
        }
    }

    private async Task<List<ImageStatus>> ListImagesAsync()
    {
        var sets = await cluster.Client.ListAsync(CrdKinds.ImageSet, new ListOptions(), cancellationToken);
        return [.. sets.Items.SelectMany(set => set.Status?.Images ?? [])];
    }

    /// <summary>Counts the operator's writes until every image has two copies, and so many of them are new.</summary>
    private async Task<TimeSpan> WaitForCopiesAsync(OperatorProcess process, int changed)
    {
        var start = Stopwatch.GetTimestamp();
        var (before, at) = (await WritesAsync(), Stopwatch.GetTimestamp());
        while (Stopwatch.GetElapsedTime(start) < s_deadline)
        {
            await process.WhileItRunsAsync(Task.Delay(s_window, cancellationToken));
            var (after, now) = (await WritesAsync(), Stopwatch.GetTimestamp());
            _windows.Add((after - before, Stopwatch.GetElapsedTime(at, now).TotalSeconds));
            (before, at) = (after, now);

            var complete = (await ListImagesAsync()).FindAll(image => image.Nodes >= 2);
            var costs = $"{_windows[^1].Writes} writes; {Calls} calls; {OperatorMeasurement.Describe(process)}";
            screen.Step($"{complete.Count} images have two copies; {costs}");
            if (complete.Count == Images + changed && complete.Count(image => image.Digest.EndsWith('2')) == changed)
            {
                return Stopwatch.GetElapsedTime(start);
            }
        }

        throw new TimeoutException($"the images have no two copies after {s_deadline.TotalMinutes} minutes");
    }

    /// <summary>Without the operator's Lease, and without what the API server and this program write.</summary>
    private async Task<long> WritesAsync() => (await cluster.WritesAsync(cancellationToken))
        .Where(entry => entry.Key is not ("leases" or "endpoints" or "deployments" or "pods/status")).Sum(entry => entry.Value);

    private Task<ApiObject> CreateAsync(ResourceKind<ApiObject> kind, JsonObject created) =>
        cluster.Client.CreateAsync(kind, created.Deserialize(kind.TypeInfo)!, cancellationToken);

    private Task EachAsync(int count, Func<int, Task> action) =>
        new Progress(screen).ForEachAsync([.. Enumerable.Range(0, count)], "objects", maxAtOnce: 16, action, cancellationToken);
}
