namespace Peili.NodeAgent.Upstream;

/// <summary>The probes that can replace a new one. Each is pending, or ended within <see cref="ProbeTiming.ResultLifetime"/>.</summary>
internal enum ProbeReuse
{
    /// <summary>A probe for the same content with the same credentials.</summary>
    SameRequest,

    /// <summary>
    /// The same request, unless it found the content at the first host. That result is of an earlier pull, or containerd has failed there
    /// since.
    /// </summary>
    UnlessContradicted,

    /// <summary>Any probe of the registry, as for the many layers of one image.</summary>
    AnyRequest,

    /// <summary>Any probe of the registry that has not ended yet.</summary>
    AnyPending,
}
