namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>The probes that can replace a new one. Each is pending, or ended within <see cref="ProbeTiming.ResultLifetime"/>.</summary>
internal enum ProbeReuse
{
    /// <summary>No other probe. Each pull gets its own answer, so a moved tag and a revoked password count at once.</summary>
    None,

    /// <summary>Any probe of the registry, as for the many layers of one image.</summary>
    AnyRequest,

    /// <summary>Any probe of the registry that has not ended yet.</summary>
    AnyPending,
}
