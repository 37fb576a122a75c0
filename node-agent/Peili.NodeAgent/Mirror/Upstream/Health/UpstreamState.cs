using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>The probe results of one registry, and the decision whether a request needs a new probe. Does no I/O. Thread-safe.</summary>
internal sealed class UpstreamState(string registry, TimeProvider time)
{
    /// <summary>Beyond this number of pending probes, requests wait.</summary>
    public const int MaxPendingProbes = 64;

    private readonly Lock _lock = new();
    private readonly long _origin = time.GetTimestamp();
    private readonly List<RegistryProbe> _probes = [];
    private TaskCompletionSource _generalOutage = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Outage? _outage;
    private bool _hasNoUpstream;
    private bool _isSilent;
    private DateTimeOffset? _since;
    private TimeSpan? _upAt;
    private TimeSpan? _answeredProbeStartedAt;
    private TimeSpan? _resultAt;
    private TimeSpan? _refreshedAt;
    private TimeSpan _neededAt;

    /// <summary>The registry, as image names have it.</summary>
    public string Registry => registry;

    /// <summary>The current outage; null if there is none.</summary>
    public Outage? Outage => _outage;

    /// <summary>The time since this object was created.</summary>
    public TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>A task that is complete while the registry fails for every image and every account.</summary>
    public Task GeneralOutage => Read(() => _generalOutage.Task);

    /// <summary>True if no pull has needed the registry, or its failing repository, for a long time.</summary>
    public bool IsIdle => Read(() => Now - _neededAt > ProbeTiming.Idle);

    /// <summary>True if the registry is healthy, and answered so recently that a background probe would add nothing.</summary>
    public bool HasJustAnswered => Read(() => _outage is null && Now - _upAt < ProbeTiming.HealthyInterval);

    /// <summary>
    /// True if background probes must not back off. A pull cannot find out within a second that a silent registry is still silent,
    /// and probes cost such a registry nothing.
    /// </summary>
    public bool NeedsFrequentProbes => _outage is { Failure.Outcome: HostOutcome.Timeout, IsBehindLogin: false } && !IsIdle;

    /// <summary>The time that a pull waits for its probe in a general outage. It is longer if the last result is old.</summary>
    public TimeSpan Patience =>
        NeedsFrequentProbes || Read(() => Now - _resultAt <= 2 * ProbeTiming.OutageInterval) ? ProbeTiming.Prompt : ProbeTiming.Suspicion;

    /// <summary>The status; null before the first result, and for a healthy registry that is no longer used.</summary>
    public RegistryStatus? Status => Read(() => _since is not { } since || (_outage is null && Now - _neededAt > ProbeTiming.Idle) ? null
        : new RegistryStatus(registry, _outage is null, since, _outage?.Failure.Outcome.ToString(), _outage?.Failure.Message));

    /// <summary>What is known now.</summary>
    public RegistryCondition Condition
    {
        get
        {
            lock (_lock)
            {
                var isDown = _outage is not null || _hasNoUpstream || _isSilent;
                return new RegistryCondition(!isDown && Now - _upAt <= ProbeTiming.Expiry, isDown, _outage);
            }
        }
    }

    /// <summary>Returns true, at most once a second, if the last result is too old for a transfer.</summary>
    public bool TryBeginRefresh()
    {
        lock (_lock)
        {
            var now = Now;
            var isCurrent = now - _resultAt <= (_outage is null ? ProbeTiming.Refresh : ProbeTiming.OutageInterval);
            if (isCurrent || now - _refreshedAt <= ProbeTiming.ResultLifetime)
            {
                return false;
            }

            _refreshedAt = now;
            return true;
        }
    }

    /// <summary>Returns the probe that a request waits for; null if too many are pending.</summary>
    /// <param name="request">The request.</param>
    /// <param name="reuse">The earlier probes that will do.</param>
    /// <param name="isNew">True if the caller must run the probe.</param>
    public RegistryProbe? Request(ProbeRequest request, ProbeReuse reuse, out bool isNew)
    {
        lock (_lock)
        {
            var now = Now;
            isNew = false;
            if (_outage is not { IsGeneral: false, Path: { } failing } || failing.Repository == request.Path?.Repository)
            {
                _neededAt = now;
            }

            _probes.RemoveAll(probe => now - probe.EndedAt > ProbeTiming.ResultLifetime);
            if (_probes.FindLast(probe => CanReuse(probe, reuse)) is { } earlier)
            {
                return earlier;
            }

            if (_probes.Count(probe => probe.EndedAt is null) >= MaxPendingProbes)
            {
                return null;
            }

            isNew = true;
            _probes.Add(new RegistryProbe(request, now));
            return _probes[^1];
        }
    }

    /// <summary>
    /// Returns a pending probe that presents a request's secret for its repository; null if there is none.
    /// </summary>
    public RegistryProbe? FindPendingLogin(ProbeRequest request) => Read(() => _probes.Find(probe =>
        probe is { EndedAt: null, HasSecret: true } && probe.CredentialsFingerprint == request.Credentials.Fingerprint
        && probe.Path?.Repository == request.Path?.Repository));

    /// <summary>Records that the registry has responded to nothing since a probe began.</summary>
    /// <param name="probe">The probe.</param>
    /// <param name="isOwnDelay">True if the agent hardly ran meanwhile, so that the silence says nothing about the registry.</param>
    public void RecordSilence(RegistryProbe probe, bool isOwnDelay = false)
    {
        lock (_lock)
        {
            _isSilent |= !isOwnDelay && probe.EndedAt is null && !(_upAt > probe.StartedAt);
        }

        probe.Silent.TrySetResult();
    }

    /// <summary>Records the result of a probe.</summary>
    /// <returns>True if an outage begins or ends with it.</returns>
    public bool Record(RegistryProbe probe, HostAnswer answer)
    {
        lock (_lock)
        {
            probe.EndedAt = Now;
            _resultAt = probe.EndedAt;
            _isSilent = false;
            _hasNoUpstream = ReferenceEquals(answer, HostSequence.NoUpstream);
            if (_hasNoUpstream)
            {
                return Set(null);
            }

            return answer.IsOutage ? RecordFailure(probe, answer) : RecordAnswer(probe, answer);
        }
    }

    /// <summary>Records that the current outage affects every image.</summary>
    public void RecordGeneralOutage()
    {
        lock (_lock)
        {
            Set(_outage is { } outage ? outage with { IsGeneral = true, IsBehindLogin = false } : null);
        }
    }

    private static bool CanReuse(RegistryProbe probe, ProbeReuse reuse) =>
        reuse == ProbeReuse.AnyRequest || (reuse == ProbeReuse.AnyPending && probe.EndedAt is null);

    private bool RecordAnswer(RegistryProbe probe, HostAnswer answer)
    {
        // The registry asks for the password as ever, and fails for those who bring it.
        if (_outage is { IsBehindLogin: true } && !probe.HasSecret && (answer.Outcome != HostOutcome.Found || probe.Path is null))
        {
            return false;
        }

        _upAt = probe.EndedAt;
        _answeredProbeStartedAt = probe.StartedAt;
        if (_outage is { } outage && !outage.EndsWith(probe.Path, answer))
        {
            return Set(outage with { IsGeneral = outage.IsGeneral && probe.Path is null });
        }

        // Failures from before the recovery are obsolete.
        _probes.RemoveAll(other => _outage is not null && other != probe && other.EndedAt is not null);
        return Set(null);
    }

    private bool RecordFailure(RegistryProbe probe, HostAnswer answer)
    {
        // A probe that was sent into the outage can time out after a later one has succeeded.
        if (answer.Outcome == HostOutcome.Timeout && _answeredProbeStartedAt > probe.StartedAt)
        {
            return false;
        }

        var isGeneral = _outage?.IsGeneral == true || probe.Path is null
            || (answer.Outcome == HostOutcome.Timeout && _outage?.Path != probe.Path);
        var hasResponded = answer.Status is not null || (answer.Outcome == HostOutcome.Timeout && !probe.Silent.Task.IsCompleted);
        var isBehindLogin = probe.HasSecret && hasResponded && _outage?.IsBehindLogin != false;
        return Set(new Outage(probe.Path ?? _outage?.Path, answer, isGeneral) { IsBehindLogin = isBehindLogin });
    }

    private bool Set(Outage? outage)
    {
        var hasChanged = outage is null != _outage is null;
        _outage = outage;

        // A rate limit is counted for each account, so it says nothing about the next pull.
        if (outage is { IsGeneral: true, Failure.Outcome: not HostOutcome.RateLimited })
        {
            _generalOutage.TrySetResult();
        }
        else if (_generalOutage.Task.IsCompleted)
        {
            _generalOutage = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        if (_hasNoUpstream)
        {
            _since = null;
        }
        else if (hasChanged || _since is null)
        {
            _since = time.GetUtcNow();
        }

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
