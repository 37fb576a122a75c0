namespace Peili.Flavors;

/// <summary>What the user data of a new node changes besides certs.d, so that the node can start from its peers.</summary>
public enum BootstrapKind
{
    /// <summary>The flavor cannot start from its peers.</summary>
    None,

    /// <summary>Nothing else: containerd reads certs.d, and the machine image has the sandbox image.</summary>
    Hosts,

    /// <summary>containerd's configuration file.</summary>
    Config,

    /// <summary>A drop-in for the containerd of k0s.</summary>
    K0s,

    /// <summary>A drop-in for the configuration of k3s or RKE2.</summary>
    K3s,
}
