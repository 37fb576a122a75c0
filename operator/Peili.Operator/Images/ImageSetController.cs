using Peili.Crds;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Manifests;
using Peili.Operator.Resources;
using Peili.Operator.Workloads;

namespace Peili.Operator.Images;

/// <summary>
/// Has nodes pull what they lack of their ImageSets: observes a set, lets <see cref="SetPlanner"/> decide, and carries that out.
/// Its queue has one worker, so the nodes' reports do not change while a set is planned.
/// </summary>
internal sealed class ImageSetController(
    ClusterCache cache,
    ClusterWriter writer,
    ApiClient client,
    PullPodCreator creator,
    RegistryOnlyPulls registryOnly,
    WatchedImages watched,
    StageRequests staging,
    WorkloadCache workloads,
    AgentPoller poller,
    AgentAddresses addresses,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time)
{
    /// <summary>The queue's item that exchanges the list of images with the agents. No ImageSet has this name.</summary>
    public const string WatchKey = "(agents)";

    /// <summary>Refused writes are reported in the set's status, and in no RegistryMirror's.</summary>
    private const string NoMirror = "";

    /// <summary>Without an event, backoffs end and checks become due at most this late.</summary>
    private static readonly TimeSpan s_resync = TimeSpan.FromSeconds(5);

    /// <summary>Between the pods of different sets on a node. By default kubelet allows five pulls a second.</summary>
    private static readonly TimeSpan s_pausePerImage = TimeSpan.FromSeconds(0.5);

    private readonly Dictionary<string, PullHistory> _histories = new(StringComparer.Ordinal);
    private readonly WrittenStatuses _written = new();

    /// <summary>Called when the agents have reported a change.</summary>
    public Action NodesChanged { get; set; } = static () => { };

    /// <summary>The interval of reconciles while something happens: 1 s, and 2 s with 5,000 nodes.</summary>
    private TimeSpan Period => TimeSpan.FromMilliseconds(Math.Max(1000, cache.Nodes.Items.Count * 0.4));

    public static string SubjectOf(string name) => name == WatchKey ? "every ImageSet" : $"ImageSet {name}";

    /// <summary>Returns the time after which to reconcile the item again; null for a set that is gone.</summary>
    public async Task<TimeSpan?> ReconcileAsync(NamespacedName key, CancellationToken cancellationToken)
    {
        if (key.Name == WatchKey)
        {
            return cache.ImageSets.HasSynced ? await WatchAsync(cancellationToken) : Period;
        }

        if (cache.ImageSets.Items.GetValueOrDefault(key) is not { Metadata.DeletionTimestamp: null } set)
        {
            _histories.Remove(key.Name);
            _written.Remove(key.Name);
            staging.Remove(key.Name);
            return null;
        }

        set = _written.Complete(set);
        if (ImageSetValidation.Validate(set) is { Count: > 0 } errors)
        {
            staging.Remove(key.Name);
            await KeepStatusAsync(set, SetStatusReport.Of(set, errors, time.GetUtcNow()), cancellationToken);
            return null;
        }

        var selected = set.Spec.Workloads is { } selector ? workloads.Select(selector) : SelectedWorkloads.None;
        return selected is null ? Period : await ReconcileAsync(Observe(set, selected), cancellationToken);
    }

    private async Task<TimeSpan> WatchAsync(CancellationToken cancellationToken)
    {
        if (await watched.TellAsync(cancellationToken))
        {
            NodesChanged();
        }

        registryOnly.Expire((set, node) => cache.Pods.Items.ContainsKey(new NamespacedName(options.Namespace, PullPod.NameOf(set, node))));
        await staging.SendAsync(cancellationToken);
        var program = new NamespacedName(options.Namespace, PullPod.ProgramName);
        if (cache.ImageSets.Items.Count == 0 && cache.ConfigMaps.Items.ContainsKey(program))
        {
            await writer.DeleteAsync(Kinds.ConfigMap, program, cancellationToken);
        }

        return cache.ImageSets.Items.Count > 0 ? Period : s_resync;
    }

    private async Task<TimeSpan> ReconcileAsync(SetObservation seen, CancellationToken cancellationToken)
    {
        var set = seen.Set;
        var history = _histories.GetValueOrDefault(set.Key.Name) ?? new PullHistory();
        var actions = SetPlanner.Plan(await ReadAdmissionsAsync(seen, history, cancellationToken), history);

        // The status comes first: whoever waits for a reason has it before the pod that showed it is gone.
        await KeepStatusAsync(set, actions.Status, cancellationToken);
        _histories[set.Key.Name] = actions.History;
        staging.Set(set.Key.Name, actions.History.Staged);
        await staging.SendAsync(cancellationToken);
        foreach (var (isWarning, reason, message) in actions.Events)
        {
            await writer.ReserveAsync(cancellationToken);
            events.Record(CrdKinds.ImageSet, set, isWarning, reason, "Pull", message);
        }

        await Parallel.ForEachAsync(
            actions.Ask.Select(node => (node.Name, Agent: addresses.Of(node))).Where(node => node.Agent is not null),
            cancellationToken,
            async (node, token) => await poller.AskAsync(node.Name, node.Agent!, token));
        foreach (var pod in actions.Delete)
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }

        await creator.CreateAsync(set, actions.Create.Select(pod => pod.Node), actions.History, cancellationToken);
        var isStaging = actions.History.Staged.Values.Any(images => images.Any(image => !image.IsOver));
        return isStaging || actions.History.Pods.Count > 0 || actions.Create.Count > 0 ? Period : s_resync;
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
            if (await client.GetAsync(HostPod.Kind, pod.Key, cancellationToken) is { } admitted)
            {
                admissions[PullPod.NodeOf(pod)] = [.. images.Select(image => (image, PullPod.AdmittedAs(admitted, image)))];
            }
        }

        return seen with { Admissions = admissions };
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
