namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>What the result of a probe is for.</summary>
internal enum ProbePurpose
{
    /// <summary>To decide who resolves a name. A web page in place of the manifest is an outage.</summary>
    Resolution,

    /// <summary>To decide about a download. Its media type does not matter.</summary>
    Download,

    /// <summary>To show the registry that a manifest is in use, which takes a GET.</summary>
    Report,

    /// <summary>To make a grant. No pull waits, so each host gets its full time, and a GET may follow a HEAD that proves nothing.</summary>
    Grant,
}
