using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The <see cref="HostState"/> of the hosts that were used last, by URL. Thread-safe.</summary>
internal sealed class HostStates(TimeProvider time)
{
    private const int MaxHosts = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HostState> _states = new(StringComparer.Ordinal);

    /// <summary>The hosts that containerd has had to probe for recent pulls.</summary>
    public IReadOnlyList<KeyValuePair<string, ProbeReason>> ProbedHosts
    {
        get
        {
            lock (_lock)
            {
                return
                [
                    .. from entry in _states
                       let reason = entry.Value.ProbedBecause
                       where reason is not null
                       select KeyValuePair.Create(entry.Key, reason.Value),
                ];
            }
        }
    }

    public HostState Of(UpstreamHost host) => Of(host.Url);

    public HostState Of(string url)
    {
        lock (_lock)
        {
            if (!_states.TryGetValue(url, out var state))
            {
                if (_states.Count >= MaxHosts)
                {
                    _states.Remove(_states.MinBy(entry => entry.Value.UsedAt).Key);
                }

                state = new HostState(time);
                _states[url] = state;
            }

            state.UsedAt = time.GetTimestamp();
            return state;
        }
    }
}
