using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Bench.Results;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Resources;
using Peili.Operator.Tests.Support;
using Peili.Reporting;

namespace Peili.Bench.Operator;

/// <summary>
/// The operator on 5,000 nodes, with ImageSets that keep two copies of the images of 10,000 workloads. First it makes the missing copies,
/// then 100 workloads get a new image. No controller ends their rollouts, so the sets then have the 2,000 images that are allowed.
/// </summary>
internal sealed class WorkloadMeasurement(LargeCluster cluster, Screen screen, CancellationToken cancellationToken)
{
    private const int Nodes = 5000;
    private const int Workloads = 10_000;

    /// <summary>The first workloads have one pod and an image of their own. The others share images, on 15 nodes each.</summary>
    private const int Single = 300;

    private const int Images = 1900;
    private const int Replicas = 15;
    private const int Changing = 100;

    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(15);
    private static readonly ResourceKind<ApiObject> s_deployments = ResourceKinds.Any("apps", "v1", "deployments", "Deployment", true);
    private static readonly ResourceKind<ApiObject> s_pods = ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true);

    private static readonly ResourceKind<ApiObject> s_sets =
        ResourceKinds.Any(CrdKinds.Group, CrdKinds.Version, CrdKinds.ImageSet.Plural, CrdKinds.ImageSet.Kind, isNamespaced: false);

    private readonly SimulatedAgent[] _agents = [.. cluster.Agents.All.OrderBy(agent => agent.Node, StringComparer.Ordinal)];
    private readonly List<(long Writes, double Seconds)> _windows = [];

    public static async Task<IReadOnlyList<Figure>> RunAsync(Screen screen, CancellationToken cancellationToken)
    {
        screen.Step("starting an API server");
        await using var cluster = await LargeCluster.StartAsync(Nodes, cancellationToken);
        var measurement = new WorkloadMeasurement(cluster, screen, cancellationToken);
        await measurement.AddNodesAsync();
        await measurement.AddWorkloadsAsync();
        return await measurement.MeasureAsync();
    }

    /// <summary>Sets are chosen by the parity of a workload's number, and its image has the same.</summary>
    private static int ImageOf(int workload) => workload < Single ? workload : Single + ((workload - Single) % (Images - Single));

    private async Task AddNodesAsync()
    {
        int[] nodes = [.. Enumerable.Range(0, Nodes)];
        await cluster.AddNodesAsync([0], isLabelled: true, cancellationToken);
        await cluster.AddMirrorAsync(cancellationToken);
        await using (var first = OperatorProcess.Start(cluster.KubeConfig))
        {
            await first.WhileItRunsAsync(cluster.WaitReadyAsync(1, cancellationToken));
        }

        screen.Step($"adding {Nodes} nodes with their statuses and pods");
        await cluster.AddNodesAsync(nodes[1..], isLabelled: true, cancellationToken);
        await cluster.AddStatusesAsync(nodes, cancellationToken);
        await cluster.AddPodsAsync(nodes, cancellationToken);
    }

    private async Task AddWorkloadsAsync()
    {
        screen.Step($"adding {Workloads} Deployments with {Images} images");
        await EachAsync(WorkloadObjects.Namespaces, number => CreateAsync(
            Kinds.Namespace, new JsonObject { ["metadata"] = new JsonObject { ["name"] = WorkloadObjects.NamespaceOf(number) } }));
        await EachAsync(Workloads, workload =>
            CreateAsync(s_deployments, WorkloadObjects.Deployment(workload, WorkloadObjects.ImageOf(ImageOf(workload), version: 0))));
        screen.Step("adding one pod of each");
        await EachAsync(Workloads, workload => RunPodAsync(workload, version: 0));
        var random = new Random(38);
        for (var workload = 0; workload < Workloads; workload++)
        {
            foreach (var agent in random.GetItems(_agents, workload < Single ? 1 : Replicas))
            {
                agent.Images[WorkloadObjects.ImageOf(ImageOf(workload), version: 0)] = '1';
            }
        }

        Array.ForEach(_agents, agent => agent.Staging = StagingState.Staged);
    }

    private async Task RunPodAsync(int workload, int version)
    {
        var image = WorkloadObjects.ImageOf(ImageOf(workload), version);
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
        screen.Step($"starting the operator; {Single} images lack their second copy");
        await using var process = OperatorProcess.Start(cluster.KubeConfig);
        var first = await WaitForCopiesAsync(process, changed: 0);

        screen.Step($"{Changing} Deployments get a new image, and the first pod of each pulls it");
        await EachAsync(Changing, async workload =>
        {
            var image = WorkloadObjects.ImageOf(workload, version: 1);
            var key = new NamespacedName(WorkloadObjects.NamespaceOf(workload), WorkloadObjects.NameOf(workload));
            var patch = Patch.Merge(WorkloadObjects.Deployment(workload, image));
            await cluster.Client.PatchAsync(s_deployments, key, patch, cancellationToken);
            _agents[workload].Change(agent => agent.Images[image] = '2');
            await RunPodAsync(workload, version: 1);
        });
        var second = await WaitForCopiesAsync(process, Changing);

        const string Key = "operator.5000.workloads";
        var (usage, rate) = (process.Usage, _windows.Sum(window => window.Writes) / _windows.Sum(window => window.Seconds));
        return
        [
            new Figure(
                $"{Key}.rss.mib", "operator, 5,000 nodes and 10,000 workloads, memory, highest",
                usage.PeakResidentBytes / Units.Mebibyte, "MiB", Target.AtMost(240)),
            new Figure($"{Key}.writes_s", "its writes a second", rate, "1/s", Target.AtMost(20)),
            new Figure($"{Key}.writes_s_peak", "the same in the busiest 10 s", _windows.Max(each => each.Writes / each.Seconds), "1/s"),
            new Figure($"{Key}.start.s", $"start until {Single} missing copies are made", first.TotalSeconds, "s"),
            new Figure($"{Key}.change.s", $"{Changing} new images until each has two copies", second.TotalSeconds, "s"),
            new Figure($"{Key}.pods", $"pods that it created for {Single + Changing} copies and for checks", kubelets.AllPods, ""),
            new Figure($"{Key}.cpu_s", "its processor time for both", usage.ProcessorTime.TotalSeconds, "s"),
        ];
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

            var sets = (await cluster.Client.ListAsync(CrdKinds.ImageSet, new ListOptions(), cancellationToken)).Items;
            var complete = sets.SelectMany(set => set.Status?.Images ?? []).Where(image => image.Nodes >= 2).ToList();
            screen.Step($"{complete.Count} images have two copies; {_windows[^1].Writes} writes; {OperatorMeasurement.Describe(process)}");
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

    private Task EachAsync(int count, Func<int, Task> action) => Parallel.ForAsync(
        0,
        count,
        new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken },
        async (number, _) => await action(number));
}
