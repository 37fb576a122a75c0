namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>How long a caller waits for a probe. In a known outage every wait is short.</summary>
internal enum ProbeWait
{
    /// <summary>Until there is an answer, or the silence timeout has ended.</summary>
    Full,

    /// <summary>Also no longer than <see cref="ProbeTiming.Suspicion"/>, if the registry responds to nothing.</summary>
    UntilSilent,

    /// <summary>Hardly longer than <see cref="ProbeTiming.Suspicion"/>, whatever the registry does.</summary>
    Brief,
}
