namespace Peili.NodeAgent.Upstream;

/// <summary>Finds out how an upstream host responds to containerd.</summary>
internal interface IHostProbe
{
    /// <summary>Asks one host. Ends within <see cref="ProbeTiming.Timeout"/>.</summary>
    /// <param name="request">The host and the content to ask for.</param>
    /// <param name="silence">Timeout of a host that responds to nothing.</param>
    /// <param name="cancellationToken">Fires when the agent stops.</param>
    Task<HostAnswer> AskAsync(HostRequest request, TimeSpan silence, CancellationToken cancellationToken);
}
