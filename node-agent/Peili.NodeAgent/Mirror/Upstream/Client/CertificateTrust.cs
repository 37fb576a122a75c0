namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>The result of verifying a server's certificate.</summary>
internal enum CertificateTrust
{
    Trusted,

    /// <summary>The agent does not have its CA. containerd may have it.</summary>
    UnknownAuthority,

    /// <summary>It has expired, or is for another name.</summary>
    Invalid,
}
