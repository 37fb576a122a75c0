namespace Peili.NodeAgent.Common.Protocol;

/// <summary>The clients that the registry listener serves.</summary>
internal enum RegistryClients
{
    WithSecret,

    /// <summary>Also containerd without the secret, while a file of the platform names the agent.</summary>
    WithSecretOrContainerd,

    All,
}
