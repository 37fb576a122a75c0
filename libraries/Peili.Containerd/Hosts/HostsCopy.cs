namespace Peili.Containerd.Hosts;

/// <summary>A hosts.toml that has containerd go on with what another folder has for a registry, once <c>config_path</c> does not name that folder.</summary>
/// <param name="Path">The file, as the host names it.</param>
/// <param name="Source">The folder that it is copied from.</param>
/// <param name="Content">All of it.</param>
/// <param name="Mode">Its permissions.</param>
public sealed record HostsCopy(string Path, string Source, byte[] Content, UnixFileMode Mode);
