namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What a request for a manifest tells its holder about the report of a pull to the registry.</summary>
internal enum ReportStep
{
    /// <summary>The sender reports the pull, unless the response has a <see cref="LastPullHeader"/>.</summary>
    Claim,

    /// <summary>The registry has seen the pull.</summary>
    Seen,

    /// <summary>The registry has refused it, so the next pull has to ask too.</summary>
    Refused,
}
