using Peili.Crds;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Manifests;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>
/// Has nodes pull what they lack of their ImageSets: observes a set, lets <see cref="SetPlanner"/> decide, and carries that out.
/// Its queue has one worker, so the nodes' reports do not change while a set is planned.
/// </summary>
internal sealed class ImageSetController(
    ClusterCache cache,
    ClusterWriter writer,
    ApiClient client,
    AppliedObjects applied,
    WatchedImages watched,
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

    private readonly Dictionary<string, PullHistory> _histories = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string? Over, ImageSetStatus Status)> _written = new(StringComparer.Ordinal);
    private bool _hasImageVolumes = true;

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
            return null;
        }

        // The informer may not have the last status yet.
        set = _written.TryGetValue(key.Name, out var written) && written.Over == set.Metadata.ResourceVersion
            ? set with { Status = written.Status }
            : set;
        if (ImageSetValidation.Validate(set) is { Count: > 0 } errors)
        {
            await KeepStatusAsync(set, SetStatusReport.Of(set, errors, time.GetUtcNow()), cancellationToken);
            return null;
        }

        return watched.IsSettled ? await ReconcileAsync(set, cancellationToken) : Period;
    }

    private async Task<TimeSpan> WatchAsync(CancellationToken cancellationToken)
    {
        if (await watched.TellAsync(cancellationToken))
        {
            NodesChanged();
        }

        var program = new NamespacedName(options.Namespace, PullPod.ProgramName);
        if (cache.ImageSets.Items.Count == 0 && cache.ConfigMaps.Items.ContainsKey(program))
        {
            await writer.DeleteAsync(Kinds.ConfigMap, program, cancellationToken);
        }

        return cache.ImageSets.Items.Count > 0 ? Period : s_resync;
    }

    private async Task<TimeSpan> ReconcileAsync(ImageSet set, CancellationToken cancellationToken)
    {
        var seen = Observe(set);
        var history = new PullHistory(_histories.GetValueOrDefault(set.Key.Name) ?? new PullHistory(), seen);
        seen = seen with { Images = await ReadAdmissionAsync(seen, history, cancellationToken) };
        var actions = SetPlanner.Plan(seen, history);

        // The status comes first: whoever waits for a reason has it before the pod that showed it is gone.
        await KeepStatusAsync(set, actions.Status, cancellationToken);
        _histories[set.Key.Name] = actions.History;
        foreach (var (isWarning, reason, message) in actions.Events)
        {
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

        foreach (var (node, images) in actions.Create)
        {
            await CreatePodAsync(set, node, images, actions.History, cancellationToken);
        }

        return actions.History.Pods.Count > 0 || actions.Create.Count > 0 ? Period : s_resync;
    }

    private SetObservation Observe(ImageSet set)
    {
        var selected = cache.Nodes.Items.Values.Where(node => SetObservation.Selects(set.Spec, node))
            .Select(node => (Node: node, WhyNot: watched.WhyNot(node))).ToLookup(node => node.WhyNot is null);
        var nodes = selected[true].Select(node => node.Node)
            .OrderByDescending(node => node.HasStartupTaint(options.StartupTaint)).ThenBy(node => node.Name, StringComparer.Ordinal);
        return new SetObservation(set, [.. nodes], SetObservation.ImagesOf(set), watched)
        {
            Now = time.GetUtcNow(),
            Pods = [.. cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) == set.Key.Name)],
            Unavailable = [.. selected[false].Select(node => (node.Node.Name, node.WhyNot!))],
            MissingSecrets = string.Concat(set.Spec.ImagePullSecrets
                .Where(secret => !cache.Secrets.Items.ContainsKey(new NamespacedName(options.Namespace, secret.Name)))
                .Select(secret => $"; there is no Secret {secret.Name} in namespace {options.Namespace}")),
        };
    }

    /// <summary>
    /// Reads what pods were admitted with. Policies replace tags by digests or registries by mirrors, in these pods as in those of users,
    /// and then a node has the image under that name alone. A pod is read when its node does not have the image under the known name, or
    /// when it may have been given another digest.
    /// </summary>
    private async Task<ImageStatus[]> ReadAdmissionAsync(SetObservation seen, PullHistory history, CancellationToken cancellationToken)
    {
        ImageStatus[] images = [.. seen.Images];
        foreach (var pod in seen.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null))
        {
            var node = PullPod.NodeOf(pod);
            var results = PullPod.Read(pod, seen.Set.Spec, seen.Now);
            int[] pulled = [.. results.Where(result => result.IsPulled).Select(result => seen.PositionOf(result.Image))];
            if (history.Pods[node] is { IsAdmissionRead: true } or { IsFinished: true }
                || !results.All(result => result.IsSettled)
                || !Array.Exists(pulled, image => images[image].AdmittedAs.Length > 0 || watched.DigestOf(node, images[image].Name).IsEmpty)
                || await client.GetAsync(HostPod.Kind, pod.Key, cancellationToken) is not { } admitted)
            {
                continue;
            }

            history.Pods[node] = history.Pods[node] with { IsAdmissionRead = true };
            foreach (var image in pulled)
            {
                if (PullPod.AdmittedAs(admitted, images[image].Name) is var reference && reference != images[image].AdmittedAs)
                {
                    // Its node has yet to be asked for that name.
                    images[image] = images[image] with { AdmittedAs = reference };
                    history.Pods[node] = history.Pods[node] with { SettledAt = seen.Now };
                }
            }
        }

        return images;
    }

    private async Task CreatePodAsync(
        ImageSet set, Node node, IReadOnlyList<string> images, PullHistory history, CancellationToken cancellationToken)
    {
        var agent = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!))?.Spec.Agent ?? new AgentSpec();
        var mounter = !_hasImageVolumes || !ImageVolumes.Has(node) ? null : agent.Image.Length > 0 ? agent.Image : options.AgentImage;
        var pod = PullPod.Render(set, node, images, options.Namespace, agent, mounter);
        var variants = set.Spec.Resources is { } resources ? [PodResources.With(pod, resources)] : PodResources.Variants(pod, agent);
        try
        {
            await applied.KeepAsync(Kinds.ConfigMap, PullPod.RenderProgram(options.Namespace), cache.ConfigMaps, cancellationToken);
            await writer.ApplyFirstAdmittedAsync(HostPod.Kind, variants, cancellationToken, NoMirror);
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            if (mounter is not null && exception.Message.Contains("spec.volumes", StringComparison.Ordinal))
            {
                // The feature gate ImageVolume is off.
                _hasImageVolumes = false;
            }
            else
            {
                foreach (var image in images)
                {
                    history.Fail(node, new PullResult(image, IsPulled: false, PullResult.PodRefused, exception.Message), time.GetUtcNow());
                    history.BackOff(node, image, time.GetUtcNow());
                }
            }

            history.Pods.Remove(node.Name);
        }
    }

    private async Task KeepStatusAsync(ImageSet set, ImageSetStatus status, CancellationToken cancellationToken)
    {
        if (set.Status is { } before && StatusJson.Same(before, status, CrdJson.Default.ImageSetStatus))
        {
            return;
        }

        await writer.ApplyStatusAsync(CrdKinds.ImageSet, set.Key.Name, status, CrdJson.Default.ImageSetStatus, cancellationToken, NoMirror);
        _written[set.Key.Name] = (set.Metadata.ResourceVersion, status);
    }
}
