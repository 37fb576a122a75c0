using Peili.NodeAgent.Common;
using Peili.NodeAgent.Configuration;

namespace Peili.NodeAgent.Upstream;

/// <summary>Tells a slow host from a silent one. All late probes of a host share one check, so delay adds no load. Thread-safe.</summary>
internal sealed class HostLiveness(IContainerdProbe containerd, RegistryClient own, TimeProvider time) : IDisposable
{
    private const int MaxHosts = 256;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _pending = new(StringComparer.Ordinal);
    private readonly ExpiringMap<string, long> _answeredAt = new(MaxHosts, ProbeTiming.Timeout, time);
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns true if a host has answered any request since a timestamp.</summary>
    public bool HasAnswered(UpstreamHost host, long since) => _answeredAt.TryGet(host.Url, out var at) && at >= since;

    public void Record(UpstreamHost host, HostAnswer? answer)
    {
        if (answer is { IsOutage: false })
        {
            _answeredAt.Set(host.Url, time.GetTimestamp());
        }
    }

    /// <summary>Asks for the base of a host's API, unless the host has answered since a timestamp, or is being asked.</summary>
    public void Check(HostRequest request, long since)
    {
        lock (_lock)
        {
            if (HasAnswered(request.Host, since) || !_pending.Add(request.Host.Url))
            {
                return;
            }
        }

        _ = CheckAsync(request.Base);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _answeredAt.Dispose();
    }

    /// <summary>The agent's own request has a head start. Probes are also late when containerd is busy.</summary>
    private async Task CheckAsync(HostRequest request)
    {
        var startedAt = time.GetTimestamp();
        using var deadline = new CancellationTokenSource(UpstreamOptions.MaxSilenceTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, _stopping.Token);
        try
        {
            var direct = AskDirectlyAsync();
            await Task.WhenAny(direct, Task.Delay(ProbeTiming.Prompt / 2, time, ending.Token));
            if (HasAnswered(request.Host, startedAt))
            {
                return;
            }

            await foreach (var _ in Task.WhenEach(direct, AskContainerdAsync()))
            {
                if (HasAnswered(request.Host, startedAt))
                {
                    return;
                }
            }
        }
        finally
        {
            lock (_lock)
            {
                _pending.Remove(request.Host.Url);
            }

            await ending.CancelAsync();
        }

        async Task AskDirectlyAsync() => Record(request.Host, await own.ProbeAsync(request, ending.Token));

        async Task AskContainerdAsync() => Record(request.Host, await containerd.AskAsync(request, () => { }, ending.Token));
    }
}
