using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream.Health;

/// <summary>Tells a slow host from a silent one. All late probes of a host share one check, so delay adds no load. Thread-safe.</summary>
internal sealed class HostLiveness(IContainerdProbe containerd, RegistryClient own, HostStates hosts, TimeProvider time) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns true if a host has answered any request since a timestamp.</summary>
    public bool HasAnswered(UpstreamHost host, long since) => hosts.Of(host).HasAnsweredSince(since);

    public void Record(UpstreamHost host, HostAnswer? answer)
    {
        if (answer is { IsOutage: false })
        {
            hosts.Of(host).RecordAnswer();
        }
    }

    /// <summary>Asks for the base of a host's API, unless the host has answered since a timestamp, or is being asked.</summary>
    public void Check(HostRequest request, long since)
    {
        var state = hosts.Of(request.Host);
        if (!state.HasAnsweredSince(since) && state.TryBeginCheck())
        {
            CheckAsync(request.Base, state).Detach("registry probes");
        }
    }

    public void Dispose() => _stopping.Cancel();

    /// <summary>The agent's own request has a head start. Probes are also late when containerd is busy.</summary>
    private async Task CheckAsync(HostRequest request, HostState state)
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
            state.EndCheck();
            await ending.CancelAsync();
        }

        async Task AskDirectlyAsync() => Record(request.Host, await own.ProbeAsync(request, ending.Token));

        async Task AskContainerdAsync() => Record(request.Host, await containerd.AskAsync(request, () => { }, ending.Token));
    }
}
