namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>The reason why containerd has to probe a host, because the agent's own request cannot replace that of a pull.</summary>
internal enum ProbeReason
{
    /// <summary>The hosts files that the agent reads do not name it, so containerd's hosts are elsewhere.</summary>
    UnknownHosts,

    /// <summary>Only the containerd of k3s and RKE2 applies a <c>rewrite</c>, so the URL is uncertain.</summary>
    Rewrite,

    /// <summary>The host has no verified TLS. So nothing proves that the agent has reached containerd's server.</summary>
    Unverified,

    /// <summary>The agent's pod may have a former /etc/hosts or /etc/resolv.conf, and containerd cannot read the node's for it.</summary>
    ResolverReplaced,

    /// <summary>The agent's request succeeded, and the pull then failed at its first download.</summary>
    PullFailed,

    /// <summary>The agent's request fails.</summary>
    Unreachable,

    /// <summary>The agent's request fails because it does not know the host's CA.</summary>
    UnknownAuthority,

    /// <summary>The pull has no credentials, and containerd may have some of its own.</summary>
    NodeCredentials,

    /// <summary>The login is behind a redirect, has no verified TLS, or is of an unknown kind.</summary>
    Login,
}
