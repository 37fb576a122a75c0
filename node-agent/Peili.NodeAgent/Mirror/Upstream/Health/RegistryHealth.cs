using System.Collections.Concurrent;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>
/// Tracks whether upstream registries work for this node's containerd. A healthy registry is asked only for pulls.
/// A failed one is probed in the background until it recovers.
/// </summary>
internal sealed partial class RegistryHealth(
    KnownRegistries known, HostSequence hosts, Logins logins, TimeProvider time, FailureTable failures,
    ILogger<RegistryHealth> logger, OwnDelay? ownDelay = null)
    : IRegistryHealth, IDisposable
{
    private const string JobName = "registry probes";

    private const int MaxRegistries = 256;

    /// <summary>An image that no registry has. If the request for it fails too, an outage is general.</summary>
    private static readonly RegistryPath s_otherImage = new(
        "peili-probe/other", ContentKind.Manifest, new RegistryReference(null, "latest"));

    private readonly ConcurrentDictionary<string, UpstreamState> _registries = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<UpstreamState, object> _watchers = new();
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns the state of each registry that is in use or down.</summary>
    public IReadOnlyList<RegistryStatus> Snapshot() =>
        [.. _registries.Values.Select(state => state.Status).OfType<RegistryStatus>()
            .OrderBy(status => status.Registry, StringComparer.Ordinal)];

    /// <summary>Returns what is known of a registry, without waiting.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="mayRefresh">True to have an old result refreshed for later.</param>
    public RegistryCondition Read(string registry, bool mayRefresh = false)
    {
        if (!mayRefresh)
        {
            return _registries.GetValueOrDefault(registry)?.Condition ?? default;
        }

        var state = StateOf(registry);
        var condition = state.Condition;
        if (state.TryBeginRefresh())
        {
            ProbeInBackground(new ProbeRequest(registry, condition.Outage?.Path));
        }

        return condition;
    }

    /// <summary>Probes a registry without waiting for the result, unless it has just answered or must not be probed.</summary>
    /// <remarks>Runs on another thread, because <see cref="KnownRegistries"/> reads folders.</remarks>
    public void ProbeInBackground(ProbeRequest request) => Task.Run(() =>
    {
        if (known.Contains(request.Registry) && StateOf(request.Registry) is { HasJustAnswered: false } state)
        {
            Start(state, request, ProbeReuse.AnyRequest);
        }
    }).Detach(JobName);

    /// <summary>Returns the answer that containerd gets for a request; null if the wait ends first.</summary>
    /// <param name="request">The request. The caller checks that its registry may be probed.</param>
    /// <param name="reuse">The earlier probes that will do.</param>
    /// <param name="wait">How long the caller waits.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the probe.</param>
    public Task<HostAnswer?> ProbeAsync(ProbeRequest request, ProbeReuse reuse, ProbeWait wait, CancellationToken cancellationToken) =>
        RequestAsync(request, reuse, wait, onSilent: null, cancellationToken);

    /// <summary>Asks for one pull. Returns the answer that containerd would get; null only if too many requests are pending.</summary>
    /// <param name="request">The request. The caller checks that its registry may be asked.</param>
    /// <param name="onSilent">Called if the registry responds to nothing for a few seconds. The wait goes on.</param>
    public Task<HostAnswer?> AskAsync(ProbeRequest request, Action onSilent) =>
        RequestAsync(request, ProbeReuse.None, ProbeWait.UntilSilent, onSilent, CancellationToken.None);

    /// <summary>Sends a request whose failure begins no outage, because no pull depends on it.</summary>
    /// <param name="request">The request. The caller checks that its registry may be asked.</param>
    public Task<HostAnswer> AskAsideAsync(ProbeRequest request) => hosts.AskAsync(request, () => { }, _stopping.Token);

    /// <summary>Ends all probes. Their pulls are left to the registry.</summary>
    public void Stop() => _stopping.Cancel();

    /// <inheritdoc/>
    public void Dispose() => Stop();

    /// <summary>Ends a probe that shows nothing about the registry. Without a status, this refusal ends no grant.</summary>
    private static void LeaveToRegistry(UpstreamState state, RegistryProbe probe, string reason)
    {
        probe.EndedAt = state.Now;
        probe.Result.TrySetResult(new HostAnswer(HostOutcome.Refused, reason));
    }

    private async Task<HostAnswer?> RequestAsync(
        ProbeRequest request, ProbeReuse reuse, ProbeWait wait, Action? onSilent, CancellationToken cancellationToken)
    {
        if (logins.FindRefusal(request) is { } refusal)
        {
            return refusal;
        }

        var state = StateOf(request.Registry);
        var limit = wait == ProbeWait.Brief ? ProbeTiming.Suspicion + ProbeTiming.Prompt : 2 * ProbeTiming.Timeout;
        using var deadline = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            // Pulls that start together present their secret once, until the registry has accepted it.
            if (!logins.IsAccepted(request) && state.FindPendingLogin(request) is { } other)
            {
                if (await WaitAsync(state, other, ProbeWait.UntilSilent, either.Token) is null)
                {
                    onSilent?.Invoke();
                }

                if (logins.FindRefusal(request) is { } refused)
                {
                    return refused;
                }
            }

            RegistryProbe? probe;
            while ((probe = Start(state, request, reuse)) is null)
            {
                if (state.GeneralOutage.IsCompleted && state.Outage is { } outage)
                {
                    return outage.Failure;
                }

                await Task.Delay(ProbeTiming.IngestPoll, time, either.Token);
            }

            var answer = await WaitAsync(state, probe, wait, either.Token);
            if (answer is not null || onSilent is null)
            {
                return answer;
            }

            onSilent();
            return await WaitAsync(state, probe, ProbeWait.Full, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<HostAnswer?> WaitAsync(UpstreamState state, RegistryProbe probe, ProbeWait wait, CancellationToken cancellationToken)
    {
        var patience = state.Patience;
        var result = probe.Result.Task;
        var silence = wait == ProbeWait.Full ? result : probe.Silent.Task;
        while (!result.IsCompleted)
        {
            await Task.WhenAny(result, silence, state.GeneralOutage).WaitAsync(cancellationToken);
            if (!result.IsCompleted && silence.IsCompleted)
            {
                return null;
            }

            // In a known outage the probe only gets the time in which a recovered registry would answer.
            if (!result.IsCompleted && probe.StartedAt + patience - state.Now is { Ticks: > 0 } left)
            {
                await Task.WhenAny(result, Task.Delay(left, time, cancellationToken));
            }

            if (!result.IsCompleted && state.GeneralOutage.IsCompleted && state.Outage is { } outage)
            {
                return outage.Failure;
            }
        }

        return await result;
    }

    private RegistryProbe? Start(UpstreamState state, ProbeRequest request, ProbeReuse reuse)
    {
        var probe = state.Request(request, reuse, out var isNew);
        if (isNew)
        {
            Task.Run(() => RunAsync(state, probe!, request)).Detach(JobName);
        }

        return probe;
    }

    private async Task RunAsync(UpstreamState state, RegistryProbe probe, ProbeRequest request)
    {
        try
        {
            using var watch = ownDelay?.BeginWatch();
            var answer = await hosts.AskAsync(request, () => state.RecordSilence(probe, watch?.IsMostlyLost == true), _stopping.Token);
            if (state.Outage is null && watch is not null && LocalShortage.OfCpuMayHaveCaused(answer, watch))
            {
                LeaveToRegistry(state, probe, "the agent got too little CPU to tell whether it responds");
                return;
            }

            if (answer is { IsOutage: true, Status: null } && LocalShortage.Find() is { } shortage)
            {
                throw shortage;
            }

            answer = logins.Record(request, answer);
            if (state.Record(probe, answer))
            {
                Report(state, answer);
            }

            failures.Clear(JobName, state.Registry);
            probe.Result.TrySetResult(answer);
        }
        catch (Exception exception)
        {
            // The agent stops, lacks resources, or has a defect. None is an outage, so the registry decides.
            LeaveToRegistry(state, probe, exception.Message);
            if (!_stopping.IsCancellationRequested)
            {
                failures.RecordOnce(JobName, state.Registry, exception);
            }
        }
    }

    private void Report(UpstreamState state, HostAnswer answer)
    {
        if (state.Outage is null)
        {
            LogUp(state.Registry);
        }
        else
        {
            LogDown(state.Registry, answer.Message);
            var watcher = _watchers[state] = new object();
            WatchAsync(state, watcher).Detach(JobName);
        }
    }

    /// <summary>Probes a failed registry with backoff, until it recovers or nothing needs it any more.</summary>
    private async Task WatchAsync(UpstreamState state, object watcher)
    {
        try
        {
            var other = new ProbeRequest(state.Registry, s_otherImage);
            if (state.Outage is { IsGeneral: false } && (await hosts.AskAsync(other, () => { }, _stopping.Token)).IsOutage)
            {
                state.RecordGeneralOutage();
            }

            for (var delay = ProbeTiming.Prompt; ; delay *= 2)
            {
                var limit = state.NeedsFrequentProbes ? ProbeTiming.OutageInterval : ProbeTiming.MaxBackoff;
                delay = delay < limit ? delay : limit;
                await Task.Delay(delay, time, _stopping.Token);
                if (state.Outage is not { } outage || _watchers.GetValueOrDefault(state) != watcher
                    || _registries.GetValueOrDefault(state.Registry) != state)
                {
                    return;
                }

                // A mistyped registry or one broken image must not be reported for ever. Nor must an outage behind a login, whose end
                // these probes cannot see.
                if (state.IsIdle && !(outage is { IsGeneral: true, IsBehindLogin: false } && known.DependsOn(state.Registry)))
                {
                    _registries.TryRemove(KeyValuePair.Create(state.Registry, state));
                    return;
                }

                // No pull waits for these probes, so they may overlap.
                var request = new ProbeRequest(state.Registry, outage.Path);
                RunAsync(state, new RegistryProbe(request, state.Now), request).Detach(JobName);
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The agent stops.
        }
        finally
        {
            _watchers.TryRemove(KeyValuePair.Create(state, watcher));
        }
    }

    private UpstreamState StateOf(string registry)
    {
        if (_registries.TryGetValue(registry, out var state))
        {
            return state;
        }

        if (_registries.Count >= MaxRegistries && _registries.Values.MinBy(other => other.Outage is null ? 0 : 1) is { } evicted)
        {
            // The next pull probes it again.
            _registries.TryRemove(evicted.Registry, out _);
        }

        return _registries.GetOrAdd(registry, static (name, time) => new UpstreamState(name, time), time);
    }

    [LoggerMessage(
        EventId = 500,
        Level = LogLevel.Warning,
        Message = "Registry {Registry} does not respond. The cluster serves the images that it stores until it does: {Reason}")]
    private partial void LogDown(string registry, string reason);

    [LoggerMessage(EventId = 501, Level = LogLevel.Information, Message = "Registry {Registry} responds again")]
    private partial void LogUp(string registry);
}
