namespace Peili.NodeAgent.Upstream;

/// <summary>The reason why containerd has to probe a host, because the agent's own request cannot replace that of a pull.</summary>
internal enum ProbeReason
{
    /// <summary>The hosts files that the agent reads do not name it, so containerd's hosts are elsewhere.</summary>
    UnknownHosts,

    /// <summary>Only the containerd of k3s and RKE2 applies a <c>rewrite</c>, so the URL is uncertain.</summary>
    Rewrite,

    /// <summary>The host has no verified TLS. The agent uses the cluster's DNS, which may lead to another server.</summary>
    Unverified,

    /// <summary>The agent's request fails.</summary>
    Unreachable,

    /// <summary>The pull has no credentials, and containerd may have some of its own.</summary>
    NodeCredentials,

    /// <summary>The login is behind a redirect, has no verified TLS, or is of an unknown kind.</summary>
    Login,
}
