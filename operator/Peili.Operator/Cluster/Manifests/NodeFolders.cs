using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>
/// The folders of a node that agents read below /host. containerd creates a folder that a pod mounts, and fails where /etc is
/// read-only, so each is mounted only on the kinds of nodes that have it.
/// </summary>
internal static class NodeFolders
{
    /// <summary>The systems on which the files in /etc/ssl/certs are links into /etc/pki, by the start of their names.</summary>
    private static readonly string[] s_pkiSystems =
    [
        "AlmaLinux", "Amazon Linux", "Azure Linux", "Bottlerocket", "CBL-Mariner", "CentOS", "Fedora", "Microsoft Azure Linux",
        "Oracle Linux", "Red Hat", "Rocky Linux", "VMware Photon",
    ];

    /// <summary>Returns true if a node has its CAs in /etc/pki.</summary>
    public static bool HasPki(Node node) =>
        s_pkiSystems.Any(system => node.Facts.OsImage.StartsWith(system, StringComparison.OrdinalIgnoreCase));

    /// <param name="flavor">The nodes' flavor.</param>
    /// <param name="unknown">The flavor of plain containerd.</param>
    /// <param name="hasPki">True if one of the nodes <see cref="HasPki"/>.</param>
    /// <param name="mode">Inspect must leave nothing on a node, not even an empty folder.</param>
    public static IEnumerable<string> Of(Flavor flavor, Flavor unknown, bool hasPki, MirrorMode mode)
    {
        yield return "/etc/ssl/certs";

        // A pool's nodes of one flavor share a DaemonSet. All its agents restart when the first node with /etc/pki joins or the last
        // one leaves. On its other nodes, containerd creates these folders empty, even in Inspect mode.
        if (hasPki)
        {
            yield return "/etc/pki/tls/certs";
            yield return "/etc/pki/ca-trust";
        }

        // containerd's proxies, in its unit or in the manager's defaults.
        if (flavor.Paths.Units is not null || flavor.Name == unknown.Name)
        {
            yield return "/etc/systemd";
        }

        // The remedy must fit the settings with which the node has booted.
        if (flavor.Remediation.BootSettings is { } settings)
        {
            yield return Path.GetDirectoryName(settings)!;
        }

        // A file of an earlier remediation can harm the next boot.
        if (flavor.Remediation.BootFile is { } bootFile && mode == MirrorMode.Mirror)
        {
            yield return Path.GetDirectoryName(bootFile)!;
        }

        // The second folder of the default config_path.
        if (flavor.Paths.MoreHosts is { } hosts && mode == MirrorMode.Mirror)
        {
            yield return Path.GetDirectoryName(hosts)!;
        }
    }
}
