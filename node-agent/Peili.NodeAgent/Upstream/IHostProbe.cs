namespace Peili.NodeAgent.Upstream;

/// <summary>Finds out how an upstream host responds to containerd.</summary>
internal interface IHostProbe
{
    /// <summary>Asks one host. Ends within <see cref="ProbeTiming.Timeout"/>.</summary>
    /// <param name="request">The host and the content to ask for.</param>
    /// <param name="onSilent">Called if the host responds to nothing for <see cref="ProbeTiming.Suspicion"/>.</param>
    /// <param name="cancellationToken">Ends the probe.</param>
    Task<HostAnswer> AskAsync(HostRequest request, Action onSilent, CancellationToken cancellationToken);
}
