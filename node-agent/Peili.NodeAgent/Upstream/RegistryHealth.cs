using System.Collections.Concurrent;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Upstream;

/// <summary>
/// Tracks whether upstream registries work for this node's containerd. A healthy registry is probed only when a pull depends on it.
/// A failed one is probed in the background until it recovers.
/// </summary>
internal sealed partial class RegistryHealth(
    UpstreamRoutes routes, KnownRegistries known, IHostProbe hosts, TimeProvider time, ILogger<RegistryHealth> logger) : IDisposable
{
    private const int MaxRegistries = 256;

    /// <summary>An image that no registry has. If the request for it fails too, an outage is general.</summary>
    private static readonly RegistryPath s_otherImage = new(
        "peili-probe/other", ContentKind.Manifest, new RegistryReference(null, "latest"));

    private static readonly HostAnswer s_noUpstream = new(HostOutcome.Unreachable, "containerd asks no host but the agent");

    private readonly ConcurrentDictionary<string, UpstreamState> _registries = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<UpstreamState, object> _watchers = new();
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns the state of each registry that is in use or down.</summary>
    public IReadOnlyList<RegistryStatus> Snapshot() =>
        [.. _registries.Values.Select(state => state.Status).OfType<RegistryStatus>()
            .OrderBy(status => status.Registry, StringComparer.Ordinal)];

    /// <summary>
    /// Returns true if a registry answered recently. For transfers, which cannot wait: an old result is refreshed for later.
    /// </summary>
    public bool IsUp(string registry)
    {
        var state = StateOf(registry);
        var isUp = state.IsRecentlyUp(out var needsRefresh);
        if (needsRefresh)
        {
            ProbeInBackground(registry, state.Outage?.Path);
        }

        return isUp;
    }

    /// <summary>Returns true if a registry has failed. One that was never probed is neither up nor down.</summary>
    public bool IsDown(string registry) =>
        _registries.TryGetValue(registry, out var state) && (state.Outage is not null || state.HasNoUpstream);

    /// <summary>Returns true if a registry may be down. A probe is then under way.</summary>
    public bool MayBeDown(string registry) => !IsUp(registry) && known.Contains(registry);

    /// <summary>Returns a registry's current outage; null if there is none.</summary>
    public Outage? OutageOf(string registry) => _registries.GetValueOrDefault(registry)?.Outage;

    /// <summary>Probes a registry without waiting for the result, unless it has just answered.</summary>
    /// <remarks>Runs on another thread, because <see cref="KnownRegistries"/> reads folders.</remarks>
    public void ProbeInBackground(string registry, RegistryPath? path) =>
        _ = Task.Run(() => known.Contains(registry) ? Request(StateOf(registry), path, isSuspect: false, mayShare: true) : null);

    /// <summary>Returns true if containerd gets an answer for some content, even a refusal. False if it asks only the agent.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="path">The content; null for the base of the API.</param>
    /// <param name="isSuspect">True if containerd has just failed to get this content.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the probe.</param>
    public async Task<bool> IsUpAsync(string registry, RegistryPath? path, bool isSuspect, CancellationToken cancellationToken)
    {
        var state = StateOf(registry);
        var patience = state.Patience;
        var askedAt = state.Now;
        var probe = Request(state, path, isSuspect, mayShare: true);
        if (probe is not null && probe.Path != path)
        {
            // Pulls that start together share one probe of a healthy registry.
            await Task.WhenAny(probe.Result.Task, Task.Delay(ProbeTiming.Prompt, time, cancellationToken));
            if (probe.Result.Task.IsCompleted && state.Outage is { IsGeneral: true })
            {
                return false;
            }

            // A probe that was sent before containerd failed says nothing about that failure.
            probe = Request(state, path, isSuspect && probe.StartedAt < askedAt, mayShare: false);
        }

        if (probe is null)
        {
            return true;
        }

        var result = probe.Result.Task;
        await Task.WhenAny(result, state.GeneralOutage).WaitAsync(cancellationToken);
        if (!result.IsCompleted && probe.StartedAt + patience - state.Now is { Ticks: > 0 } left)
        {
            await Task.WhenAny(result, Task.Delay(left, time, cancellationToken));
        }

        return result.IsCompleted && !(await result).IsOutage;
    }

    /// <summary>Returns true if a registry answers now. For a download that is about to begin, so the probe has no interval.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="path">The content.</param>
    /// <param name="isSuspect">True if containerd may just have failed to get it, so that no earlier result counts.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the probe.</param>
    public async Task<bool> ConfirmUpAsync(string registry, RegistryPath path, bool isSuspect, CancellationToken cancellationToken)
    {
        var state = StateOf(registry);
        var probe = state.RequestExtra(path, mayReuse: !isSuspect, out var isNew);
        if (isNew)
        {
            _ = Task.Run(() => RunAsync(state, probe, state.Silence), CancellationToken.None);
        }

        // A registry that is only slow must not hold up the download.
        await Task.WhenAny(probe.Result.Task, Task.Delay(state.Silence + ProbeTiming.Prompt, time, cancellationToken));
        return state.Outage is null;
    }

    /// <summary>Returns true if the registry reports that it does not have an image. Always sends a request.</summary>
    public async Task<bool> IsMissingAsync(string registry, RegistryPath path, CancellationToken cancellationToken)
    {
        var state = StateOf(registry);
        return await CombineAsync(AskAll(state, path, state.Silence)).WaitAsync(cancellationToken) is { Outcome: HostOutcome.Missing };
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    /// <summary>
    /// The first host that has or refuses the content decides. A 404 counts only from the last: a mirror need not have it.
    /// </summary>
    private static async Task<HostAnswer> CombineAsync(Task<HostAnswer>[] requests)
    {
        await foreach (var request in Task.WhenEach(requests))
        {
            if (await request is { Outcome: HostOutcome.Found or HostOutcome.Refused } answer)
            {
                return answer;
            }
        }

        var answers = await Task.WhenAll(requests);
        if (answers is not [.., var last])
        {
            return s_noUpstream;
        }

        var messages = answers.Where(answer => answer.IsOutage || answer == last).Select(answer => answer.Message);
        return last with { Message = string.Join("; ", messages) };
    }

    private RegistryProbe? Request(UpstreamState state, RegistryPath? path, bool isSuspect, bool mayShare)
    {
        var probe = state.Request(path, isSuspect, mayShare, out var isNew);
        if (isNew)
        {
            _ = Task.Run(() => RunAsync(state, probe!, state.Silence));
        }

        return probe;
    }

    /// <summary>A URL that hosts.toml has twice is asked once: with its first entry's credentials, in the place of its last.</summary>
    private Task<HostAnswer>[] AskAll(UpstreamState state, RegistryPath? path, TimeSpan silence) =>
    [
        .. routes.Of(state.Registry).Index().GroupBy(entry => entry.Item.Url).OrderBy(same => same.Last().Index)
            .Select(same => hosts.AskAsync(new HostRequest(same.First().Item, state.Registry, path), silence, _stopping.Token)),
    ];

    private async Task RunAsync(UpstreamState state, RegistryProbe probe, TimeSpan silence)
    {
        try
        {
            var requests = AskAll(state, probe.Path, silence);
            var answer = await CombineAsync(requests);
            state.HasNoUpstream = requests.Length == 0;
            if (state.Record(probe, answer))
            {
                Report(state, answer);
            }

            // Requests that share this probe must find the registry's answer recorded, unless only a mirror has answered so far.
            if (requests is [.., { IsCompleted: false }])
            {
                probe.Result.TrySetResult(answer);
            }

            if (requests is [.., var last] && !(await last).IsOutage)
            {
                state.RecordRegistryAnswer(probe);
            }

            probe.Result.TrySetResult(answer);
        }
        catch (Exception exception)
        {
            // The agent stops, or has a defect. Neither is an outage, so the registry decides.
            probe.EndedAt = state.Now;
            probe.Result.TrySetResult(new HostAnswer(HostOutcome.Refused, exception.Message));
            if (!_stopping.IsCancellationRequested)
            {
                LogUnexpected(exception, state.Registry);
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
            _ = WatchAsync(state, watcher);
        }
    }

    /// <summary>Probes a failed registry with backoff, until it recovers or nothing needs it any more.</summary>
    private async Task WatchAsync(UpstreamState state, object watcher)
    {
        try
        {
            if (state.Outage is { IsGeneral: false } && (await CombineAsync(AskAll(state, s_otherImage, state.Silence))).IsOutage)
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

                // A mistyped registry or one broken image must not be reported for ever.
                if (state.IsIdle && !(outage.IsGeneral && known.HasImagesOf(state.Registry)))
                {
                    _registries.TryRemove(KeyValuePair.Create(state.Registry, state));
                    return;
                }

                // No pull waits for these probes, so they give a slow registry its full time, and overlap.
                _ = RunAsync(state, new RegistryProbe(outage.Path, state.Now), ProbeTiming.Timeout);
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

    [LoggerMessage(EventId = 502, Level = LogLevel.Error, Message = "The probe of registry {Registry} failed unexpectedly")]
    private partial void LogUnexpected(Exception exception, string registry);
}
