namespace Peili.NodeAgent.NodeSetup;

/// <summary>Withdraws the agent from the hosts files before Kestrel closes the registry port, and after a start that failed.</summary>
internal sealed class HostsLifecycle(HostsKeeper keeper) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Runs after Kestrel has bound every port.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        keeper.SetListening();
        return Task.CompletedTask;
    }

    /// <summary>Runs before any service stops.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        keeper.Withdraw();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
