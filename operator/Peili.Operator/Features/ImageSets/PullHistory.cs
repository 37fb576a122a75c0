using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// The pods, staged images, failed pulls and lost images of one ImageSet, and the backoff that follows from them. An operator that
/// has just started has no history, and finds out by pulling again.
/// </summary>
internal sealed class PullHistory
{
    /// <summary>After so many failures in a row, the nodes of a platform pull an image one at a time.</summary>
    private const int ManyFailures = 3;

    /// <summary>The failed nodes may be at fault, so the backoff doubles only so often for a node that has not tried yet.</summary>
    private const int MaxDoublingsForUntried = 2;

    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromMinutes(10);

    /// <summary>The longest backoff for an image that a kubelet keeps removing, and the time after which a kept one starts anew.</summary>
    private static readonly TimeSpan s_lossPeriod = TimeSpan.FromHours(1);

    /// <summary>Retries go to nodes that have not tried yet, so older failures are forgotten. Otherwise every node would get one.</summary>
    private static readonly TimeSpan s_failureMemory = TimeSpan.FromHours(1);

    /// <summary>Time in which the informer has a pod that was created.</summary>
    private static readonly TimeSpan s_informTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Node, string Image), PullFailure> _failures = [];
    private readonly Dictionary<(string Platform, string Image), Streak> _streaks = [];
    private readonly Dictionary<(string Node, string Image), Delivery> _deliveries = [];
    private readonly (string? Uid, long? Generation, string Secrets) _spec;

    /// <summary>The images whose reason in the status is from an earlier leader, and still the last thing known.</summary>
    private readonly HashSet<string> _inherited = new(StringComparer.Ordinal);

    /// <summary>The last content hash of each Secret. A deleted Secret may return with other content.</summary>
    private readonly Dictionary<string, string?> _secretVersions = new(StringComparer.Ordinal);

    public PullHistory()
    {
    }

    /// <summary>Copies what still applies: nothing about another spec or other Secrets, or about what is gone.</summary>
    public PullHistory(PullHistory before, SetObservation seen)
    {
        _spec = (seen.Set.Metadata.Uid, seen.Set.Metadata.Generation, seen.Secrets.Version);
        Pods = before.Pods.Where(pod => pod.Value.Uid is null && seen.Now - pod.Value.CreatedAt <= s_informTime)
            .ToDictionary(StringComparer.Ordinal);
        foreach (var pod in seen.Pods)
        {
            Pods[PullPod.NodeOf(pod)] = (before.ProgressOf(pod) ?? new PodProgress(seen.Now, [], [])) with { Uid = pod.Metadata.Uid };
        }

        HasOtherCredentials = seen.Secrets.WasAnyRemoved;
        foreach (var (name, version) in seen.Secrets.Versions)
        {
            var last = before._secretVersions.GetValueOrDefault(name);
            HasOtherCredentials |= last is not null && version is not null && version != last;
            _secretVersions[name] = version ?? last;
        }

        foreach (var node in HasOtherCredentials ? Pods.Keys.ToArray() : [])
        {
            Pods[node] = Pods[node] with { Verifies = [] };
        }

        Doubts = new RegistryDoubts(before._spec == _spec ? before.Doubts : new RegistryDoubts(), seen);
        Staged = new(before.Staged, StringComparer.Ordinal);
        Since = before._spec == _spec ? before.Since : seen.Now;
        if (before._spec != _spec)
        {
            if (before._spec == default && seen.Set.Status?.ObservedGeneration == seen.Set.Metadata.Generation)
            {
                _inherited.UnionWith(seen.Images.Where(image => image.Reason.Length > 0).Select(image => image.Name));
            }

            return;
        }

        _inherited.UnionWith(before._inherited);
        _streaks = before._streaks.Where(streak => seen.Contains(streak.Key.Image)).ToDictionary();
        _failures = before._failures.Where(failure => Applies(failure.Key)
            && (failure.Value.Kind != FailureKind.Shared || seen.Now - failure.Value.At < s_failureMemory)).ToDictionary();
        foreach (var (key, delivery) in before._deliveries.Where(delivery => Applies(delivery.Key)))
        {
            var image = seen.PositionOf(key.Image);
            if (seen.Watched.IsKnown(key.Node, seen.ReferenceOf(image)) && seen.DigestOn(key.Node, image) is null)
            {
                _deliveries[key] = delivery with { LostAt = delivery.LostAt ?? seen.Now };
            }
            else if (delivery.LostAt is not null || seen.Now - delivery.At < s_lossPeriod)
            {
                _deliveries[key] = delivery;
            }
        }

        bool Applies((string Node, string Image) key) => seen.FindNode(key.Node) is not null && seen.Contains(key.Image);
    }

    /// <summary>When this operator first saw the spec.</summary>
    public DateTimeOffset Since { get; }

    /// <summary>True if a Secret has just left the spec or changed its content. That ends all permissions.</summary>
    public bool HasOtherCredentials { get; }

    /// <summary>The pod on each node that has one.</summary>
    public Dictionary<string, PodProgress> Pods { get; } = new(StringComparer.Ordinal);

    /// <summary>The images that each node was asked to stage, and has not pulled yet.</summary>
    public Dictionary<string, IReadOnlyList<StagedImage>> Staged { get; } = new(StringComparer.Ordinal);

    public RegistryDoubts Doubts { get; } = new();

    public IReadOnlyDictionary<(string Node, string Image), PullFailure> Failures => _failures;

    /// <summary>Returns null for a pod that is not the one remembered for its node.</summary>
    public PodProgress? ProgressOf(Pod pod) =>
        Pods.TryGetValue(PullPod.NodeOf(pod), out var known) && (known.Uid ?? pod.Metadata.Uid) == pod.Metadata.Uid ? known : null;

    /// <summary>Whether the last pull of an image has failed on a node, or on its platform.</summary>
    public bool HasFailed(Node node, string image) =>
        _failures.ContainsKey((node.Name, image)) || _streaks.ContainsKey((node.Platform, image));

    /// <summary>Whether the last failure of an image still stands, although no node of the set has it in this history.</summary>
    public bool IsUnresolved(string image) => _inherited.Contains(image) || _streaks.Keys.Any(streak => streak.Image == image);

    public PullFailure? FailureOf(Node node, string image) => _failures.GetValueOrDefault((node.Name, image));

    /// <summary>Whether a node cannot be relied on to pull an image: it is at fault, or has failed more than once.</summary>
    public bool IsBroken(Node node, string image) =>
        FailureOf(node, image) is { Kind: FailureKind.Node } or { Kind: FailureKind.Shared, Attempts: > 1 };

    /// <summary>Records a failure of a pull whose pod may still run. Returns true if it differs from the last one.</summary>
    public bool Fail(Node node, PullResult result, DateTimeOffset now)
    {
        var before = FailureOf(node, result.Image);
        _inherited.Remove(result.Image);

        // Between its attempts the kubelet only says that it waits.
        var failure = result.Reason == "ImagePullBackOff" && before is not null
            ? before with { At = now }
            : new PullFailure(result.Kind, result.Reason!, result.Message, now, before?.Attempts ?? 0, before?.RetryAt ?? now);
        _failures[(node.Name, result.Image)] = failure;
        return before?.Reason != failure.Reason || before.Message != failure.Message;
    }

    /// <summary>Ends a failed attempt. The next one comes later each time.</summary>
    public void BackOff(Node node, string image, DateTimeOffset now)
    {
        var failure = _failures[(node.Name, image)];
        _failures[(node.Name, image)] = failure with { Attempts = failure.Attempts + 1, RetryAt = now + Backoff(failure.Attempts) };
        if (failure.Kind is FailureKind.Shared or FailureKind.Platform)
        {
            // Pulls that ran side by side are one round.
            var key = (node.Platform, image);
            var streak = _streaks.GetValueOrDefault(key);
            var isNewRound = streak.Failures > 0 && Pods[node.Name].CreatedAt >= streak.At;
            var isDenied = failure.Reason == PullResult.PullDenied;
            var failures = Math.Max(streak.Failures + 1, isDenied ? ManyFailures : 0);
            _streaks[key] = new Streak(failures, streak.Rounds + (isNewRound ? 1 : 0), now, isDenied);
        }
    }

    /// <summary>Records a successful pull. Nodes that may have failed for a common cause try again at once.</summary>
    public void Succeed(Node node, string image, SetObservation seen)
    {
        _inherited.Remove(image);
        _failures.Remove((node.Name, image));
        _streaks.Remove((node.Platform, image));
        foreach (var (key, failure) in _failures.Where(failure => failure.Key.Image == image).ToArray())
        {
            if (failure.Reason == PullResult.PullDenied)
            {
                // The status reports a denial before any newer failure.
                _failures.Remove(key);
            }
            else if (failure.Kind is FailureKind.Shared or FailureKind.Platform && seen.FindNode(key.Node)?.Platform == node.Platform)
            {
                _failures[key] = failure with { RetryAt = seen.Now };
            }
        }

        var before = _deliveries.GetValueOrDefault((node.Name, image));
        if (before is not { LostAt: null } && !Pods[node.Name].Checks.Contains(image))
        {
            _deliveries[(node.Name, image)] = new Delivery((before?.Count ?? 0) + 1, seen.Now, LostAt: null);
        }
    }

    /// <summary>Records that the API server has admitted a node's pod, which ends its refusal.</summary>
    public void Admit(Node node, DateTimeOffset now)
    {
        Pods[node.Name] = Pods[node.Name] with { CreatedAt = now };
        foreach (var image in Pods[node.Name].Images.Where(image => FailureOf(node, image)?.Reason == PullResult.PodRefused))
        {
            _failures.Remove((node.Name, image));
            _streaks.Remove((node.Platform, image));
        }
    }

    /// <summary>Forgets the pulls that disagreed with a digest that the set no longer has.</summary>
    public void ForgetOtherDigests(string image)
    {
        foreach (var key in _failures.Keys.Where(key => key.Image == image && _failures[key].Kind == FailureKind.OtherDigest).ToArray())
        {
            _failures.Remove(key);
        }
    }

    /// <summary>Whether the nodes of a platform pull an image one at a time.</summary>
    public bool IsThrottled(string platform, string image) => _streaks.GetValueOrDefault((platform, image)).Failures >= ManyFailures;

    /// <summary>Whether no node of a platform may pull an image now.</summary>
    public bool IsBackingOff(string platform, string image, DateTimeOffset now) => !IsStreakOver(platform, image, now, hasTried: false);

    /// <summary>Whether every backoff for an image on a node is over.</summary>
    public bool IsDue(Node node, string image, DateTimeOffset now) => FailureOf(node, image) is var own
        && (own is null || own.RetryAt <= now) && IsRepairDue(node, image, now) && IsStreakOver(node.Platform, image, now, own is not null);

    /// <summary>Whether the backoff for an image that a node has lost is over. The first loss is repaired at once.</summary>
    public bool IsRepairDue(Node node, string image, DateTimeOffset now) =>
        !(RepairTimeOf(_deliveries.GetValueOrDefault((node.Name, image))) > now);

    /// <summary>The images that nodes have lost and do not pull yet, with the end of each backoff.</summary>
    public IEnumerable<(string Node, string Image, DateTimeOffset Until)> ListDelayedRepairs(DateTimeOffset now) =>
        from delivery in _deliveries
        let until = RepairTimeOf(delivery.Value)
        where until > now
        select (delivery.Key.Node, delivery.Key.Image, until.Value);

    private static DateTimeOffset? RepairTimeOf(Delivery? delivery) =>
        delivery is { Count: > 1, LostAt: { } lostAt } ? lostAt + Backoff(delivery.Count - 2, s_lossPeriod) : null;

    private bool IsStreakOver(string platform, string image, DateTimeOffset now, bool hasTried)
    {
        var streak = _streaks.GetValueOrDefault((platform, image));
        var doublings = hasTried || streak.IsDenied ? streak.Rounds : Math.Min(streak.Rounds, MaxDoublingsForUntried);
        return streak.Failures < ManyFailures || streak.At + Backoff(doublings) <= now;
    }

    private static TimeSpan Backoff(int doublings, TimeSpan? max = null) =>
        TimeSpan.FromTicks(Math.Min(s_firstBackoff.Ticks << Math.Min(doublings, 10), (max ?? s_maxBackoff).Ticks));

    /// <summary>The failures since the last success, the end of the last one, and whether the credentials were its cause.</summary>
    private readonly record struct Streak(int Failures, int Rounds, DateTimeOffset At, bool IsDenied);

    /// <summary>How often in a row an image was pulled to a node, when last, and since when it is gone again.</summary>
    private sealed record Delivery(int Count, DateTimeOffset At, DateTimeOffset? LostAt);
}
