namespace Peili.NodeAgent.Resolving;

/// <summary>Where on its way through the hosts of hosts.toml a request is.</summary>
internal enum PullStage
{
    /// <summary>At <c>/upstream</c>, the first host. Every process on the node can send such a request.</summary>
    Referral,

    /// <summary>At the agent's own host, after <c>/upstream</c>. If that redirected, the registry has failed or refused.</summary>
    AfterReferral,

    /// <summary>At the agent's own host, before the registry was asked.</summary>
    Direct,
}
