using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Hosting;

/// <summary>Orders the steps around the opening and the closing of the listeners, so that no pull suffers from a start or a stop.</summary>
internal sealed class AgentLifecycle(RunningPullRequests pulls, RegistryHealth health, ClusterOverlay overlay, HostsKeeper? hosts = null)
    : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Runs after Kestrel has bound every port.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        hosts?.SetListening();
        return Task.CompletedTask;
    }

    /// <summary>Runs before Kestrel closes any port, also after a start that failed. The token ends the time for the whole stop.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        // containerd reads the hosts files to resolve a name, and once more before it fetches. Pulls that fetch stay here to their end.
        await pulls.WaitUntilResolvedAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        hosts?.Withdraw();
        await pulls.WaitUntilIdleAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A probe passes through the registry port. Its closing must not read as the failure of a registry.
        health.Stop();
        overlay.Leave();
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
