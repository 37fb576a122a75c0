using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Creates the transport to a host. It follows no redirects.</summary>
/// <param name="settings">The host in hosts.toml.</param>
/// <param name="connection">Receives the progress and the faults of handshakes.</param>
/// <exception cref="IOException">A file that hosts.toml names cannot be read.</exception>
internal delegate HttpMessageHandler RegistryHandlerFactory(RegistryHost settings, RegistryConnection connection);
