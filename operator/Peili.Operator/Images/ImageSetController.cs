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
/// Has nodes pull what they lack of their ImageSets. It compares everything again and again, which costs no request, and makes one pod for each node that lacks something. The pods are
/// deleted when they are done. Nothing has to be remembered: nodes say what they have, and the status what a tag stands for.
/// </summary>
internal sealed partial class ImageSetController(
    ClusterCache cache,
    ClusterWriter writer,
    ApiClient client,
    AppliedObjects applied,
    WatchedImages watched,
    AgentPoller poller,
    AgentAddresses addresses,
    EventRecorder events,
    ReconcileFailures reconcileFailures,
    OperatorOptions options,
    TimeProvider time,
    ILogger<ImageSetController> logger)
{
    /// <summary>For refusals of writes, which are told here and to no RegistryMirror.</summary>
    private const string NoMirror = "";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    /// <summary>Time in which an agent reports an image that its kubelet has pulled.</summary>
    private static readonly TimeSpan s_reportTime = TimeSpan.FromSeconds(30);

    /// <summary>Time in which the informer has a pod that was created.</summary>
    private static readonly TimeSpan s_informTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, PullFailures> _failures = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _created = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _settled = new(StringComparer.Ordinal);
    private readonly HashSet<string> _read = new(StringComparer.Ordinal);
    private readonly HashSet<string> _deleted = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string? Over, ImageSetStatus Status)> _written = new(StringComparer.Ordinal);
    private bool _hasImageVolumes = true;

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            // Of 5,000 nodes, every 2 s.
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(s_period.TotalMilliseconds, cache.Nodes.Items.Count * 0.4)), time, cancellationToken);
            await TryAsync("every ImageSet", ReconcileAllAsync, cancellationToken);
        }
    }

    private async Task ReconcileAllAsync(CancellationToken cancellationToken)
    {
        if (!cache.ImageSets.HasSynced)
        {
            return;
        }

        await watched.TellAsync(cancellationToken);
        if (!watched.IsSettled)
        {
            return;
        }

        Forget();
        await RemoveProgramAsync(cancellationToken);
        foreach (var set in cache.ImageSets.Items.Values.Where(set => set.Metadata.DeletionTimestamp is null))
        {
            await TryAsync($"ImageSet {set.Key}", token => ReconcileAsync(set, token), cancellationToken);
        }
    }

    /// <summary>What fails is logged, and comes again in the next round: it must not stop the other controllers.</summary>
    private async Task TryAsync(string what, Func<CancellationToken, Task> reconcile, CancellationToken cancellationToken)
    {
        try
        {
            await reconcile(cancellationToken);
            reconcileFailures.Clear(what);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            reconcileFailures.Record(what, null, exception);
            if (exception is ApiException)
            {
                LogFailed(what, exception.Message);
            }
            else
            {
                LogUnexpected(exception, what);
            }
        }
    }

    /// <summary>Deletes the program of the pods when there is no ImageSet any more.</summary>
    private async Task RemoveProgramAsync(CancellationToken cancellationToken)
    {
        var program = new NamespacedName(options.Namespace, PullPod.ProgramName);
        if (cache.ImageSets.Items.Count == 0 && cache.ConfigMaps.Items.ContainsKey(program))
        {
            await writer.DeleteAsync(Kinds.ConfigMap, program, cancellationToken);
        }
    }

    private async Task ReconcileAsync(ImageSet set, CancellationToken cancellationToken)
    {
        // What was written last may not have come back yet.
        var name = set.Key.Name;
        set = _written.TryGetValue(name, out var written) && written.Over == set.Metadata.ResourceVersion ? set with { Status = written.Status } : set;
        if (ImageSetValidation.Validate(set) is { Count: > 0 } errors)
        {
            await KeepStatusAsync(set, SetStatusReport.Of(set, errors, time.GetUtcNow()), cancellationToken);
            return;
        }

        var selected = cache.Nodes.Items.Values.Where(node => SetObservation.Selects(set.Spec, node)).Select(node => (Node: node, WhyNot: watched.WhyNot(node))).ToLookup(node => node.WhyNot is null);
        var nodes = selected[true].Select(node => node.Node).OrderByDescending(node => node.HasStartupTaint(options.StartupTaint)).ThenBy(node => node.Name, StringComparer.Ordinal).ToArray();
        var names = nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var failures = _failures.TryGetValue(name, out var known) ? known : _failures[name] = new PullFailures(time);
        failures.Keep(set, names);
        var images = SetObservation.ImagesOf(set);
        var pods = cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) == name).ToArray();
        var standing = pods.Where(pod => pod.Metadata.DeletionTimestamp is null && !_deleted.Contains(pod.Metadata.Uid!)).ToArray();
        await AskAsync(set, standing, nodes, cancellationToken);
        await ReadAdmissionAsync(set, standing, images, cancellationToken);
        if (!Array.TrueForAll(images, image => watched.IsWatched(ImageReferences.Of(image))))
        {
            // Agents are told from the status what to watch.
            var first =
                (set.Status ?? new ImageSetStatus()) with { Images = images, ObservedGeneration = set.Status?.ObservedGeneration ?? -1 };
            await KeepStatusAsync(set, first, cancellationToken);
            return;
        }

        var done = standing.Where(pod => !names.Contains(pod.Spec?.NodeName ?? "") || IsDone(set, pod, images, failures)).ToArray();
        foreach (var (position, image) in images.Index().Where(image => image.Item.Digest.Length == 0 && !ImageReferences.MayMove(set.Spec, image.Item.Name)))
        {
            images[position] = image with { Digest = watched.MostHeld(ImageReferences.Of(image)) ?? "" };
        }

        var seen = new SetObservation(set, nodes, images, watched) { Unavailable = [.. selected[false].Select(node => (node.Node.Name, node.WhyNot!))] };

        // Told before anything is changed: whoever waits for the reason has it first. A pull on a node that is away holds up no other.
        var busy = standing.Except(done).Count(pod => watched.IsReachable(pod.Spec?.NodeName ?? ""));
        await KeepStatusAsync(set, SetStatusReport.Of(seen, failures, busy, time.GetUtcNow()), cancellationToken);
        foreach (var pod in done)
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
            _deleted.Add(pod.Metadata.Uid!);
        }

        await PullAsync(seen, failures, pods, busy, cancellationToken);
    }

    /// <summary>Asks agents whose last answer is older than the end of a pull on their node. The next round has the answer.</summary>
    private Task AskAsync(ImageSet set, IEnumerable<Pod> pods, Node[] nodes, CancellationToken cancellationToken)
    {
        var names = pods.Where(pod => PullPod.Read(pod, set.Spec, time.GetUtcNow()) is var results && results.All(result => result.IsSettled) && results.Any(result => result.IsPulled))
            .Where(pod => SettledAt(pod) >= watched.SeenAt(pod.Spec?.NodeName ?? "")).Select(pod => pod.Spec?.NodeName).ToHashSet(StringComparer.Ordinal);
        return Parallel.ForEachAsync(
            nodes.Where(node => names.Contains(node.Name)).Select(node => (node.Name, Agent: addresses.Of(node))).Where(node => node.Agent is not null),
            cancellationToken,
            async (node, token) => await poller.AskAsync(node.Name, node.Agent!, token));
    }

    /// <summary>
    /// Reads what pods were admitted with. Rules of the cluster replace tags by digests or registries by mirrors, in these pods as in those of users, and then a node has the image under
    /// that name alone. A pod is read when its node does not have the image under the name that is known, or when it may have been given another digest.
    /// </summary>
    private async Task ReadAdmissionAsync(ImageSet set, IEnumerable<Pod> pods, ImageStatus[] images, CancellationToken cancellationToken)
    {
        foreach (var pod in pods)
        {
            var results = PullPod.Read(pod, set.Spec, time.GetUtcNow());
            int[] pulled = [.. results.Where(result => result.IsPulled).Select(result => Array.FindIndex(images, image => image.Name == result.Image))];
            if (!results.All(result => result.IsSettled)
                || !Array.Exists(pulled, position => images[position].AdmittedAs.Length > 0 || watched.DigestOf(pod.Spec?.NodeName ?? "", images[position].Name).IsEmpty)
                || _read.Contains(pod.Metadata.Uid!)
                || await client.GetAsync(HostPod.Kind, pod.Key, cancellationToken) is not { } admitted)
            {
                continue;
            }

            _read.Add(pod.Metadata.Uid!);
            foreach (var position in pulled)
            {
                if (PullPod.AdmittedAs(admitted, images[position].Name) is var reference && reference != images[position].AdmittedAs)
                {
                    images[position] = images[position] with { AdmittedAs = reference };

                    // Its node has yet to be asked for that name.
                    _settled[pod.Metadata.Uid!] = time.GetUtcNow();
                }
            }
        }
    }

    /// <summary>Time at which the operator saw that a pod has nothing more to do.</summary>
    private DateTimeOffset SettledAt(Pod pod) => _settled.TryGetValue(pod.Metadata.Uid!, out var first) ? first : _settled[pod.Metadata.Uid!] = time.GetUtcNow();

    /// <summary>Takes what a pod has come to. True if it can go.</summary>
    private bool IsDone(ImageSet set, Pod pod, ImageStatus[] images, PullFailures failures)
    {
        var node = pod.Spec?.NodeName ?? "";
        var results = PullPod.Read(pod, set.Spec, time.GetUtcNow());
        foreach (var result in results.Where(result => result.Reason is not null))
        {
            var told = result with { Message = $"{result.Message}{MissingSecrets(set)}" };
            if (failures.Add(node, told))
            {
                events.Record(CrdKinds.ImageSet, set, isWarning: true, told.Reason!, "Pull", $"{told.Image} on {node}: {told.Message}");
            }
        }

        if (!results.All(result => result.IsSettled))
        {
            return false;
        }

        var since = SettledAt(pod);
        var isOver = time.GetUtcNow() - since >= s_reportTime;
        if (results.Any(result => result.IsPulled) && !isOver && !(watched.SeenAt(node) > since && results.Where(result => result.IsPulled).All(result => watched.DigestOf(node, ReferenceOf(result)).Length > 0)))
        {
            return false;
        }

        foreach (var result in results)
        {
            if (!result.IsPulled)
            {
                failures.Postpone(node, result.Image);
                if (result.IsNotFound && watched.MostHeld(ReferenceOf(result)) is { } held)
                {
                    KeepDeleted(set, images, result.Image, held);
                }
            }
            else if (watched.DigestOf(node, ReferenceOf(result)) is { Length: > 0 } digest)
            {
                failures.Remove(node, result.Image);
                Resolve(set, images, result.Image, WatchedImages.TextOf(digest)!);
            }
            else
            {
                failures.Add(node, result with { Reason = "ImageGone", Message = "the kubelet pulled the image, but containerd does not have it" });
                failures.Postpone(node, result.Image);
            }
        }

        return true;

        string ReferenceOf(PullResult result) => ImageReferences.Of(images.First(image => image.Name == result.Image));
    }

    /// <summary>The kubelet pulls without credentials where a Secret is missing, and the registry cannot know why.</summary>
    private string MissingSecrets(ImageSet set) => string.Concat(set.Spec.ImagePullSecrets
        .Where(secret => !cache.Secrets.Items.ContainsKey(new NamespacedName(options.Namespace, secret.Name))).Select(secret => $"; there is no Secret {secret.Name} in namespace {options.Namespace}"));

    /// <summary>The registry has deleted what nodes hold: from now on agents serve it to each other's kubelets, and the pull is repeated.</summary>
    private void KeepDeleted(ImageSet set, ImageStatus[] images, string name, string digest)
    {
        var position = Array.FindIndex(images, image => image.Name == name);
        if (images[position] is { DeletedAt: null } image)
        {
            images[position] = image = image with { DeletedAt = Now(), Digest = image.Digest.Length > 0 ? image.Digest : digest };
            events.Record(CrdKinds.ImageSet, set, isWarning: true, "DeletedAtRegistry", "Pull", $"The registry no longer has {name}; the nodes keep {image.Digest}");
        }
    }

    /// <summary>The time as the API has it, in whole seconds.</summary>
    private DateTimeOffset Now() => DateTimeOffset.FromUnixTimeSeconds(time.GetUtcNow().ToUnixTimeSeconds());

    /// <summary>The kubelet has just asked the registry: what its node has is what the tag stands for.</summary>
    private void Resolve(ImageSet set, ImageStatus[] images, string name, string digest)
    {
        var position = Array.FindIndex(images, image => image.Name == name);
        var before = images[position];
        if (before.Digest.Length > 0 && before.Digest != digest)
        {
            events.Record(CrdKinds.ImageSet, set, isWarning: false, "TagMoved", "Pull", $"{name} moved from {before.Digest} to {digest}");
        }

        images[position] = before with { Digest = digest, CheckedAt = ImageReferences.MayMove(set.Spec, name) ? Now() : null, DeletedAt = before.Digest == digest ? before.DeletedAt : null, Reason = "", Message = "" };
    }

    private async Task PullAsync(SetObservation seen, PullFailures failures, Pod[] pods, int busy, CancellationToken cancellationToken)
    {
        var set = seen.Set;
        var pulling = pods.Where(pod => pod.Spec?.NodeName is not null).ToLookup(pod => pod.Spec!.NodeName!, StringComparer.Ordinal);
        bool IsTaken(Node node) => pulling.Contains(node.Name) || _created.ContainsKey(PullPod.NameOf(set.Key.Name, node.Name));
        bool MayPull(Node node, string image) => !IsTaken(node) && watched.IsKnown(node.Name) && failures.MayPull(node.Name, image);

        var plan = PullPlan.Of(seen, (node, image) => IsTaken(node) && pulling[node.Name].SelectMany(pod => PullPod.Read(pod, set.Spec, time.GetUtcNow())).Any(result => result.Image == image), MayPull);

        // Any pull of an image tells where its tag points.
        var asked = pods.SelectMany(pod => PullPod.Read(pod, set.Spec, time.GetUtcNow())).Select(result => result.Image).ToHashSet(StringComparer.Ordinal);
        var isCreating = _created.Keys.Any(name => name.StartsWith(PullPod.PrefixOf(set.Key.Name), StringComparison.Ordinal));
        var checks = TagsToCheck(seen, (node, image) => !isCreating && !asked.Contains(image) && MayPull(node, image), plan).ToArray();
        foreach (var (node, images) in checks.Concat(plan).Take(set.Spec.Parallelism - busy))
        {
            var agent = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!))?.Spec.Agent ?? new AgentSpec();
            var mounter = !_hasImageVolumes || !ImageVolumes.Has(node) ? null : agent.Image.Length > 0 ? agent.Image : options.AgentImage;
            var pod = PullPod.Render(set, node, images, options.Namespace, agent, mounter);
            var variants = set.Spec.Resources is { } resources ? [PodResources.With(pod, resources)] : PodResources.Variants(pod, agent);
            try
            {
                await applied.KeepAsync(Kinds.ConfigMap, PullPod.RenderProgram(options.Namespace), cache.ConfigMaps, cancellationToken);
                await writer.ApplyFirstAdmittedAsync(HostPod.Kind, variants, cancellationToken, NoMirror);
                _created[PullPod.NameOf(set.Key.Name, node.Name)] = time.GetUtcNow();
            }
            catch (ApiException exception) when (exception.IsRefused && mounter is not null && exception.Message.Contains("spec.volumes", StringComparison.Ordinal))
            {
                // The feature gate ImageVolume is off.
                _hasImageVolumes = false;
            }
            catch (ApiException exception) when (exception.IsRefused)
            {
                foreach (var image in images)
                {
                    failures.Add(node.Name, new PullResult(image, IsPulled: false, "PodRefused", exception.Message));
                    failures.Postpone(node.Name, image);
                }
            }
        }
    }

    /// <summary>Has one node ask the registry where a tag points when that was not asked for long.</summary>
    private IEnumerable<(Node Node, IReadOnlyList<string> Images)> TagsToCheck(SetObservation seen, Func<Node, string, bool> mayPull, IReadOnlyList<(Node Node, IReadOnlyList<string> Images)> plan)
    {
        // The API server admits no other; one from a time without validation is not asked for.
        if (!GoDuration.TryParse(seen.Set.Spec.CheckInterval, out var interval))
        {
            return [];
        }

        var due = seen.Images.Select((image, position) => (image, position))
            .Where(image => ImageReferences.MayMove(seen.Set.Spec, image.image.Name) && !(time.GetUtcNow() - image.image.CheckedAt < interval)
                && !plan.Any(pull => pull.Images.Contains(image.image.Name)))
            .Select(image => (image.image.Name, Node: seen.Nodes.FirstOrDefault(node => seen.Has(node, image.position) && mayPull(node, image.image.Name))));
        return due.Where(image => image.Node is not null && plan.All(pull => pull.Node.Name != image.Node.Name)).GroupBy(image => image.Node!.Name, StringComparer.Ordinal)
            .Select(group => (group.First().Node!, (IReadOnlyList<string>)[.. group.Select(image => image.Name)]));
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

    /// <summary>Forgets what is gone.</summary>
    private void Forget()
    {
        var pods = cache.Pods.Items.Values.Select(pod => pod.Metadata.Uid!).ToHashSet(StringComparer.Ordinal);
        var names = cache.Pods.Items.Keys.Select(key => key.Name).ToHashSet(StringComparer.Ordinal);
        var sets = cache.ImageSets.Items.Keys.Select(key => key.Name).ToHashSet(StringComparer.Ordinal);
        _deleted.IntersectWith(pods);
        _read.IntersectWith(pods);
        foreach (var gone in _settled.Keys.Where(uid => !pods.Contains(uid)).ToArray())
        {
            _settled.Remove(gone);
        }

        foreach (var (name, _) in _created.Where(pod => names.Contains(pod.Key) || time.GetUtcNow() - pod.Value > s_informTime).ToArray())
        {
            _created.Remove(name);
        }

        foreach (var gone in _failures.Keys.Where(name => !sets.Contains(name)).ToArray())
        {
            _failures.Remove(gone);
            _written.Remove(gone);
        }
    }

    [LoggerMessage(EventId = 1300, Level = LogLevel.Warning, Message = "Reconcile of {Set} failed, retrying: {Reason}")]
    private partial void LogFailed(string set, string reason);

    [LoggerMessage(EventId = 1301, Level = LogLevel.Error, Message = "Reconcile of {Set} failed unexpectedly, retrying")]
    private partial void LogUnexpected(Exception exception, string set);
}
