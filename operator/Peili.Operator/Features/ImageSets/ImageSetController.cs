using System.Collections.ObjectModel;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Features.ImageSets.Workloads;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Has nodes pull what they lack of their ImageSets: observes a set, lets <see cref="SetPlanner"/> decide, and carries that out.
/// The shared item exchanges lists and reports with the agents. The queue has one worker, so no report changes during a plan.
/// </summary>
internal sealed class ImageSetController(
    ClusterCache cache,
    ClusterWriter writer,
    ControllerQueue<ImageSetController> queue,
    ApiClient client,
    PullPodCreator creator,
    RegistryOnlyPulls registryOnly,
    WatchedImages watched,
    WatchRequests watchRequests,
    StageRequests staging,
    PinRequests pins,
    WorkloadCache workloads,
    AgentPoller poller,
    AgentAddresses addresses,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time) : IEntityController<ImageSet>, ISharedReconciler
{
    /// <summary>Refused writes are reported in the set's status, and in no RegistryMirror's.</summary>
    private const string NoMirror = "";

    /// <summary>Between the pods of different sets on a node. By default kubelet allows five pulls a second.</summary>
    private static readonly TimeSpan s_pausePerImage = TimeSpan.FromSeconds(0.5);

    private readonly Dictionary<string, PullHistory> _histories = new(StringComparer.Ordinal);
    private readonly WrittenStatuses _written = new();

    /// <summary>The sets that are not at rest. While there is one, the agents' lists and reports have timeouts, too.</summary>
    private readonly HashSet<string> _active = new(StringComparer.Ordinal);

    public string SharedSubject => "every ImageSet";

    /// <summary>The interval of reconciles while nodes stage or pull: 1 s, and 2 s with 5,000 nodes.</summary>
    private TimeSpan Period => TimeSpan.FromMilliseconds(Math.Max(1000, cache.Nodes.Items.Count * 0.4));

    public void EnqueueAll()
    {
        foreach (var set in cache.ImageSets.Items.Keys)
        {
            queue.AddSoon(set.Name);
        }
    }

    public async Task<TimeSpan?> ReconcileSharedAsync(CancellationToken cancellationToken)
    {
        // The item is enqueued again when the sets are listed.
        if (!cache.ImageSets.HasSynced)
        {
            return null;
        }

        var hasNews = await watched.TellAsync(cancellationToken);
        hasNews |= pins.ReadReports();
        if (hasNews)
        {
            EnqueueAll();
        }

        registryOnly.Expire((set, node) => cache.Pods.Items.ContainsKey(new NamespacedName(options.Namespace, PullPod.NameOf(set, node))));
        var retryAfter = await staging.SendAsync(cancellationToken);
        var retryPinsAfter = await pins.SendAsync(cancellationToken);
        var program = new NamespacedName(options.Namespace, PullPod.ProgramName);
        if (cache.ImageSets.Items.Count == 0 && cache.ConfigMaps.Items.ContainsKey(program)
            && !cache.Pods.Items.Values.Any(PullPod.UsesProgram))
        {
            await writer.DeleteAsync(Kinds.ConfigMap, program, cancellationToken);
        }

        return _active.Count > 0 || !registryOnly.IsEmpty || (retryAfter ?? retryPinsAfter) is not null ? Period : null;
    }

    public async Task<ReconciliationResult<ImageSet>> ReconcileAsync(ImageSet set, CancellationToken cancellationToken)
    {
        if (set.Metadata.DeletionTimestamp is not null)
        {
            return await DeletedAsync(set, cancellationToken);
        }

        set = _written.Complete(set);
        if (ImageSetValidation.Validate(set) is { Count: > 0 } errors)
        {
            pins.Set(set.Key.Name, ReadOnlySet<(string, string)>.Empty);
            Stop(set.Key.Name);
            await KeepStatusAsync(set, SetStatusReport.Of(set, errors, time.GetUtcNow()), cancellationToken);
            return ReconciliationResult<ImageSet>.Success(set);
        }

        var selected = set.Spec.Workloads is { } selector ? workloads.Select(selector) : SelectedWorkloads.None;
        if (selected is null)
        {
            // The workloads are not listed yet.
            return ReconciliationResult<ImageSet>.Success(set, Period);
        }

        var seen = Observe(set, selected);
        var actions = await PlanAndActAsync(seen, cancellationToken);
        return ReconciliationResult<ImageSet>.Success(set, Schedule(seen, actions));
    }

    public Task<ReconciliationResult<ImageSet>> DeletedAsync(ImageSet set, CancellationToken cancellationToken)
    {
        _histories.Remove(set.Key.Name);
        _written.Remove(set.Key.Name);
        pins.Remove(set.Key.Name);
        Stop(set.Key.Name);
        return Task.FromResult(ReconciliationResult<ImageSet>.Success(set));
    }

    /// <summary>Ends a set's staging. The shared item sends the agents their shorter lists.</summary>
    private void Stop(string set)
    {
        _active.Remove(set);
        staging.Remove(set);
        watchRequests.RemoveIncoming(set);
        queue.AddSoon(ControllerQueue.SharedKey);
    }

    /// <summary>Returns the time until the set's next reconcile, and keeps the shared item running while the set is active.</summary>
    private TimeSpan Schedule(SetObservation seen, SetActions actions)
    {
        if (SetDeadlines.IsAtRest(seen, actions))
        {
            _active.Remove(seen.Set.Key.Name);
            return SetDeadlines.UntilNextCheck(seen.Set.Spec, actions.Status, time.GetUtcNow());
        }

        _active.Add(seen.Set.Key.Name);
        queue.AddAfter(ControllerQueue.SharedKey, Period);
        var isStaging = actions.History.Staged.Values.Any(images => images.Any(image => !image.IsOver));
        return isStaging || actions.History.Pods.Count > 0 || actions.Create.Count > 0 ? Period : SetDeadlines.Resolution;
    }

    private async Task<SetActions> PlanAndActAsync(SetObservation seen, CancellationToken cancellationToken)
    {
        var set = seen.Set;
        var history = _histories.GetValueOrDefault(set.Key.Name) ?? new PullHistory();
        var actions = SetPlanner.Plan(await ReadAdmissionsAsync(seen, history, cancellationToken), history);

        // The status comes first: whoever waits for a reason has it before the pod that showed it is gone.
        await KeepStatusAsync(set, actions.Status, cancellationToken);
        _histories[set.Key.Name] = actions.History;
        if (actions.Pins is { } chosen && pins.Set(set.Key.Name, chosen))
        {
            queue.AddSoon(ControllerQueue.SharedKey);
        }

        watchRequests.SetIncoming(set.Key.Name, actions.ListIncoming());
        await watchRequests.SendAsync(actions.Create.Select(pod => pod.Node), cancellationToken);
        staging.Set(set.Key.Name, actions.History.Staged);
        await staging.SendAsync(cancellationToken);
        foreach (var (isWarning, reason, message) in actions.Events)
        {
            await writer.ReserveAsync(cancellationToken);
            events.Record(CrdKinds.ImageSet, set, isWarning, reason, "Pull", message);
        }

        await Parallel.ForEachAsync(actions.Ask, cancellationToken, AskAsync);
        foreach (var pod in actions.Delete)
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }

        await creator.CreateAsync(set, actions.Create.Select(pod => pod.Node), actions.History, cancellationToken);
        return actions;
    }

    private SetObservation Observe(ImageSet set, SelectedWorkloads selectedWorkloads)
    {
        var (images, problem) = SetImages.Of(set, selectedWorkloads);
        var selected = cache.Nodes.Items.Values.Where(node => SetObservation.Selects(set.Spec, node))
            .Select(node => (Node: node, WhyNot: watched.WhyNot(node))).ToLookup(node => node.WhyNot is null);
        var nodes = selected[true].Select(node => node.Node)
            .OrderByDescending(node => node.HasStartupTaint(options.StartupTaint)).ThenBy(node => node.Name, StringComparer.Ordinal);
        return new SetObservation(set, [.. nodes], images, watched)
        {
            Now = time.GetUtcNow(),
            Staging = staging,
            Pins = pins,
            Mirrors = [.. cache.Mirrors.Items.Values],
            StartupTaint = options.StartupTaint,
            WorkloadProblem = problem,
            WorkloadWarning = selectedWorkloads.Warning,
            RunSince = selectedWorkloads.FindRunImages(),
            PacedNodes = FindPacedNodes(set),
            Pods = [.. cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) == set.Key.Name)],
            Unavailable = [.. selected[false].Select(node => (node.Node.Name, node.WhyNot!))],
            Secrets = new SetSecrets(
                set, name => cache.Secrets.Items.GetValueOrDefault(new NamespacedName(options.Namespace, name))?.HashContent()),
        };
    }

    private HashSet<string> FindPacedNodes(ImageSet set) => _histories.Where(other => other.Key != set.Key.Name)
        .SelectMany(other => other.Value.Pods)
        .Where(pod => time.GetUtcNow() - pod.Value.CreatedAt < s_pausePerImage * pod.Value.Images.Count)
        .Select(pod => pod.Key).ToHashSet(StringComparer.Ordinal);

    private async Task<SetObservation> ReadAdmissionsAsync(SetObservation seen, PullHistory history, CancellationToken cancellationToken)
    {
        var admissions = new Dictionary<string, IReadOnlyList<(string Image, string AdmittedAs)>>(StringComparer.Ordinal);
        foreach (var (pod, images) in PullAdmission.ToRead(seen, history))
        {
            if (await client.GetAsync(HostPod.Kind, pod.Key, cancellationToken) is not { } admitted)
            {
                continue;
            }

            var name = PullPod.NodeOf(pod);
            admissions[name] = [.. images.Select(image => (image, PullPod.AdmittedAs(admitted, image)))];

            // The next plan looks for a new reference in the inventories. Without this node's, the image would seem to have no copy.
            var isRenamed = admissions[name].Any(each => each.AdmittedAs != seen.Images[seen.PositionOf(each.Image)].AdmittedAs);
            if (isRenamed && seen.FindNode(name) is { } node)
            {
                await AskAsync(node, cancellationToken);
            }
        }

        return seen with { Admissions = admissions };
    }

    private async ValueTask AskAsync(Node node, CancellationToken cancellationToken)
    {
        if (addresses.Of(node) is { } agent)
        {
            await poller.AskAsync(agent, cancellationToken);
        }
    }

    private async Task KeepStatusAsync(ImageSet set, ImageSetStatus status, CancellationToken cancellationToken)
    {
        if (set.Status is { } before && StatusJson.Same(before, status, CrdJson.Default.ImageSetStatus))
        {
            return;
        }

        var stored = await writer.ApplyStatusAsync(
            CrdKinds.ImageSet, set.Key.Name, status, CrdJson.Default.ImageSetStatus, cancellationToken, NoMirror);
        _written.Add(set, status, stored.Metadata.ResourceVersion);
    }
}
