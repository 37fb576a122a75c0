namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>What was done with containerd's hosts.</summary>
internal enum HostsStep
{
    /// <summary>The agent has not written the hosts files yet.</summary>
    Pending,

    /// <summary>The hosts files name the agent as the first host.</summary>
    Mirrored,

    /// <summary>The agent has restored the hosts files, because the operator released the node.</summary>
    Released,

    /// <summary>The agent cannot write the hosts files, or Talos' own lack a setting.</summary>
    /// <remarks>The message has the error: usually a full disk, a read-only file system, or SELinux.</remarks>
    Failed,

    /// <summary>The agent has restored the hosts files, because containerd did not reach the registry with the new ones.</summary>
    /// <remarks>Report it with <c>kubectl peili bundle</c>. To retry, delete <c>/var/lib/peili/hosts-reverted</c> on the node.</remarks>
    Reverted,

    /// <summary>The agent writes no hosts files, because it only inspects the node, or waits for <c>config_path</c> on k0s.</summary>
    /// <remarks>Set <c>spec.mode: Mirror</c> in the RegistryMirror. On k0s, repair the node.</remarks>
    NotWritten,
}
