namespace Peili.Containerd.Hosts;

/// <summary>A file that is to lose our hosts.</summary>
/// <param name="Folder">Its folder in certs.d.</param>
/// <param name="Copy">The settings that stay, from a directory that containerd no longer reads; null if there are none.</param>
internal sealed record HostsRemoval(string Folder, HostsCopy? Copy);
