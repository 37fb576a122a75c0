using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>
/// Confirms that containerd follows the link at its <c>config_path</c>. The link relies on a defect, which a build may not have.
/// </summary>
internal sealed class LinkProbe(AgentOptions options, MissProbe probe, TimeProvider time, HostsKeeper? hosts = null)
{
    /// <summary>A probe changes certs.d, which starts the next check. So one that does not pass is not repeated at once.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromMinutes(1);

    private DateTimeOffset? _daemonStart;
    private string? _fault;
    private bool _hasPassed;
    private long _probedAt;

    /// <summary>Returns why the link does not work; null if it does, or if there is none. Calls must not overlap.</summary>
    /// <param name="daemonStart">The start of the running containerd, each of which is tested once; null if it does not respond.</param>
    /// <param name="cancellationToken">Cancels the probe.</param>
    public async Task<string?> FindFaultAsync(DateTimeOffset? daemonStart, CancellationToken cancellationToken)
    {
        if (hosts?.State.IsLinked != true || daemonStart is null)
        {
            _daemonStart = null;
            return null;
        }

        if (daemonStart != _daemonStart || (!_hasPassed && time.GetElapsedTime(_probedAt) >= s_retry))
        {
            try
            {
                var result = await probe.RunThroughAsync(options.HostsDirectory!, cancellationToken);
                _hasPassed = result == MissResult.Reached;
                _fault = result == MissResult.Lost ? "a test pull did not follow it" : null;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                (_hasPassed, _fault) = (false, $"it cannot be tested: {TemporaryNames.RemoveFrom(exception.Message)}");
            }

            (_daemonStart, _probedAt) = (daemonStart, time.GetTimestamp());
        }

        return _fault;
    }
}
