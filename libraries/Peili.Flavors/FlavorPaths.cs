namespace Peili.Flavors;

/// <summary>Where a flavor has containerd's files, as shipped; absolute paths on the node, null where the flavor has none or they are not known.</summary>
/// <param name="Socket">containerd's gRPC socket.</param>
/// <param name="Config">Its configuration file.</param>
/// <param name="DropIns">The directory that the configuration file imports.</param>
/// <param name="Hosts">certs.d: the directory that <c>config_path</c> names, or should.</param>
/// <param name="Root">containerd's root; ask introspection before relying on it.</param>
/// <param name="State">containerd's state directory.</param>
/// <param name="Units">The directory with the administrator's systemd units and drop-ins, which show the proxies that containerd was given.</param>
/// <param name="MoreHosts">The second folder of its <c>config_path</c>, which the agent reads; null for none.</param>
public sealed record FlavorPaths(
    string? Socket, string? Config, string? DropIns, string? Hosts, string? Root, string? State, string? Units, string? MoreHosts = null)
{
    /// <summary>containerd's root on nodes where an option of the platform moves it. Null if there is no such option.</summary>
    public string? AlternateRoot { get; init; }
}
