using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>The probe results of one registry, and the decision whether a request needs a new probe. Does no I/O. Thread-safe.</summary>
internal sealed class UpstreamState(string registry, TimeProvider time)
{
    /// <summary>Beyond this number of pending probes, requests share the newest one.</summary>
    private const int MaxPendingProbes = 64;

    private const int MaxRefused = 256;

    private readonly Lock _lock = new();
    private readonly long _origin = time.GetTimestamp();
    private readonly List<RegistryProbe> _probes = [];

    /// <summary>
    /// Content whose last probe was refused. Pulls of it fail at a healthy registry too, so they do not suggest an outage.
    /// </summary>
    private readonly HashSet<RegistryPath> _refused = [];
    private TaskCompletionSource _generalOutage = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Outage? _outage;
    private DateTimeOffset? _since;
    private TimeSpan? _upAt;
    private TimeSpan? _resultAt;
    private TimeSpan? _refreshedAt;
    private TimeSpan _nextProbeAt;
    private TimeSpan _neededAt;
    private TimeSpan _lastDuration;

    /// <summary>The registry, as image names have it.</summary>
    public string Registry => registry;

    /// <summary>The current outage; null if there is none.</summary>
    public Outage? Outage => _outage;

    /// <summary>True if containerd asks no host but the agent.</summary>
    public bool HasNoUpstream { get; set; }

    /// <summary>The time since this object was created.</summary>
    public TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>A task that is complete while every image of the registry fails.</summary>
    public Task GeneralOutage => Read(() => _generalOutage.Task);

    /// <summary>True if no pull has needed the registry, or its failing repository, for a long time.</summary>
    public bool IsIdle => Read(() => Now - _neededAt > ProbeTiming.Idle);

    /// <summary>
    /// True if background probes must not back off. A pull cannot find out within a second that a silent registry is still silent,
    /// and probes cost such a registry nothing.
    /// </summary>
    public bool NeedsFrequentProbes => _outage is { Failure.Outcome: HostOutcome.Timeout } && !IsIdle;

    /// <summary>The time that a pull waits for its probe in a general outage. After an old result it counts as the first pull.</summary>
    public TimeSpan Patience =>
        NeedsFrequentProbes || Read(() => Now - _resultAt <= 2 * ProbeTiming.OutageInterval) ? ProbeTiming.Prompt : ProbeTiming.Silence;

    /// <summary>Timeout of a silent host. It is longer for a registry that is known to be slow.</summary>
    public TimeSpan Silence => Read(() => TimeSpan.FromTicks(
        Math.Clamp(2 * _lastDuration.Ticks, ProbeTiming.Silence.Ticks, ProbeTiming.Timeout.Ticks)));

    /// <summary>The status; null before the first result, and for a healthy registry that is no longer used.</summary>
    public RegistryStatus? Status => Read(() => _since is not { } since || (_outage is null && Now - _neededAt > ProbeTiming.Idle) ? null
        : new RegistryStatus(registry, _outage is null, since, _outage?.Failure.Outcome.ToString(), _outage?.Failure.Message));

    /// <summary>Returns true if the registry answered recently, and nothing has failed since.</summary>
    /// <param name="needsRefresh">True, at most once a second, if the result is old.</param>
    public bool IsRecentlyUp(out bool needsRefresh)
    {
        lock (_lock)
        {
            var now = Now;
            var isCurrent = now - _resultAt <= (_outage is null ? ProbeTiming.Refresh : ProbeTiming.OutageInterval);
            needsRefresh = !isCurrent && !(now - _refreshedAt <= ProbeTiming.ResultLifetime);
            _refreshedAt = needsRefresh ? now : _refreshedAt;
            return _outage is null && now - _upAt <= ProbeTiming.Expiry;
        }
    }

    /// <summary>Returns the probe that a request waits for; null if the registry counts as up without one.</summary>
    /// <param name="path">The content; null for the base of the API.</param>
    /// <param name="isSuspect">
    /// True if containerd has just failed to get this content. Such a request may take the next interval's probe early, so that an outage
    /// does not fail the pulls of its first seconds.
    /// </param>
    /// <param name="mayShare">True if a pending probe for other content will do while the registry is healthy.</param>
    /// <param name="isNew">True if the caller must run the probe.</param>
    public RegistryProbe? Request(RegistryPath? path, bool isSuspect, bool mayShare, out bool isNew)
    {
        lock (_lock)
        {
            var now = Now;
            isNew = false;
            _neededAt = _outage is { IsGeneral: false, Path: { } failing } && failing.Repository != path?.Repository ? _neededAt : now;
            _probes.RemoveAll(probe => now - probe.EndedAt > ProbeTiming.ResultLifetime);
            var mayBeEarly = isSuspect && path is not null && !_refused.Contains(path);

            // The registry can fail between the probe of a pull and containerd's own request.
            var isOutdated = mayBeEarly && _outage is null;
            if (_probes.FindLast(probe => probe.Path == path) is { } same && !(isOutdated && same is { EndedAt: not null, IsEarly: false }))
            {
                return same;
            }

            if (_outage is null && now < _nextProbeAt - (mayBeEarly ? ProbeTiming.HealthyInterval : TimeSpan.Zero))
            {
                return null;
            }

            var pending = _probes.FindAll(probe => probe.EndedAt is null);
            if (pending.Count >= (_outage is null && mayShare ? 1 : MaxPendingProbes))
            {
                return pending[^1];
            }

            isNew = true;
            _probes.Add(new RegistryProbe(path, now) { IsEarly = now < _nextProbeAt });
            return _probes[^1];
        }
    }

    /// <summary>Returns a pending probe, or else a new one that does not count against the interval.</summary>
    /// <param name="path">The content.</param>
    /// <param name="mayReuse">True if such a probe that has just ended will do, as for the many layers of one image.</param>
    /// <param name="isNew">True if the caller must run the probe.</param>
    public RegistryProbe RequestExtra(RegistryPath path, bool mayReuse, out bool isNew)
    {
        lock (_lock)
        {
            var now = _neededAt = Now;
            _probes.RemoveAll(probe => now - probe.EndedAt > ProbeTiming.ResultLifetime);
            var pending = _probes.FindLast(probe => mayReuse && probe is { IsExtra: true, EndedAt: not null })
                ?? _probes.FindLast(probe => probe.EndedAt is null);
            isNew = pending is null;
            if (isNew)
            {
                _probes.Add(new RegistryProbe(path, now) { IsExtra = true });
            }

            return pending ?? _probes[^1];
        }
    }

    /// <summary>Records that the registry itself, and not only a mirror, has answered. That counts for all of its images.</summary>
    public void RecordRegistryAnswer(RegistryProbe probe)
    {
        lock (_lock)
        {
            var next = (probe.IsEarly ? _nextProbeAt : probe.StartedAt) + ProbeTiming.HealthyInterval;
            _nextProbeAt = _outage is null && !probe.IsExtra && next > _nextProbeAt ? next : _nextProbeAt;
        }
    }

    /// <summary>Records the result of a probe.</summary>
    /// <returns>True if an outage begins or ends with it.</returns>
    public bool Record(RegistryProbe probe, HostAnswer answer)
    {
        lock (_lock)
        {
            var (now, before) = (Now, _outage);
            probe.EndedAt = _resultAt = now;
            if (HasNoUpstream)
            {
                return Set(null, before);
            }

            if (probe.Path is { } path && !_refused.Remove(path) && _refused.Count >= MaxRefused)
            {
                _refused.Clear();
            }

            if (!answer.IsOutage)
            {
                if (probe.Path is not null && answer.Outcome != HostOutcome.Found)
                {
                    _refused.Add(probe.Path);
                }

                (_upAt, _lastDuration) = (now, now - probe.StartedAt);
                if (before is not null && !before.EndsWith(probe.Path, answer))
                {
                    return Set(before with { IsGeneral = before.IsGeneral && probe.Path is null }, before);
                }

                // Failures from before the recovery are obsolete.
                _probes.RemoveAll(other => before is not null && other != probe && other.EndedAt is not null);
                return Set(null, before);
            }

            // A probe that was sent into the outage can time out after a later one has succeeded.
            var isStale = answer.Outcome == HostOutcome.Timeout && _upAt - _lastDuration > probe.StartedAt;
            var isGeneral = before?.IsGeneral == true || probe.Path is null
                || (answer.Outcome == HostOutcome.Timeout && before?.Path != probe.Path);
            return !isStale && Set(new Outage(probe.Path ?? before?.Path, answer, isGeneral), before);
        }
    }

    /// <summary>Records that the current outage affects every image.</summary>
    public void RecordGeneralOutage()
    {
        lock (_lock)
        {
            Set(_outage is { } outage ? outage with { IsGeneral = true } : null, _outage);
        }
    }

    private bool Set(Outage? outage, Outage? before)
    {
        _outage = outage;
        _nextProbeAt = outage is null ? _nextProbeAt : TimeSpan.Zero;
        if (outage is { IsGeneral: true })
        {
            _generalOutage.TrySetResult();
        }
        else if (_generalOutage.Task.IsCompleted)
        {
            _generalOutage = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        var hasChanged = outage is null != before is null;
        _since = HasNoUpstream ? null : hasChanged || _since is null ? time.GetUtcNow() : _since;
        return hasChanged;
    }

    private T Read<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }
}
