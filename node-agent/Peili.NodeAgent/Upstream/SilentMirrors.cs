using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Upstream;

/// <summary>Finds mirrors that drop packets. containerd would wait twice for one that it is also redirected to.</summary>
internal sealed class SilentMirrors(UpstreamRoutes routes, KnownRegistries known, IHostProbe probe, TimeProvider time) : IDisposable
{
    private const int MaxMirrors = 64;

    private readonly Lock _lock = new();
    private readonly ExpiringMap<string, Task<bool>> _results = new(MaxMirrors, TimeSpan.FromSeconds(30), time);

    /// <summary>Returns true if containerd first asks a mirror for this request, and that does not respond promptly.</summary>
    public async Task<bool> IsFirstSilentAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        if (routes.Of(request.Registry, request.IsForTag) is not [{ IsRegistry: false } mirror, _, ..] || !known.Contains(request.Registry))
        {
            return false;
        }

        Task<bool>? result;
        lock (_lock)
        {
            if (!_results.TryGet(mirror.Url, out result))
            {
                result = Task.Run(() => IsSilentAsync(new HostRequest(mirror, request.Registry, null).Base), CancellationToken.None);
                _results.Set(mirror.Url, result);
            }
        }

        return await result.WaitAsync(cancellationToken);
    }

    public void Dispose() => _results.Dispose();

    private async Task<bool> IsSilentAsync(HostRequest request)
    {
        using var deadline = new CancellationTokenSource(2 * ProbeTiming.Prompt, time);
        try
        {
            return (await probe.AskAsync(request, () => { }, deadline.Token)).Outcome == HostOutcome.Timeout;
        }
        catch (OperationCanceledException)
        {
            return true;
        }
    }
}
