using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// Peili's drop-ins stay on k0s, because removing them would restart containerd. The warning goes by the Nodes, since the agents may
/// be gone before <c>uninstall</c> runs.
/// </summary>
internal static class DropInWarning
{
    /// <summary>Returns the lines of the warning; none if no node has a k0s before 1.36.</summary>
    public static IReadOnlyList<string> Of(IEnumerable<Node> nodes)
    {
        var flavors = FlavorCatalog.BuiltIn;
        var names = nodes.Where(node => node.Facts.ContainerRuntimeVersion.StartsWith("containerd://1.", StringComparison.Ordinal))
            .Where(node => flavors.Detect(node.Facts).Name == "k0s").Select(node => node.Name).ToList();
        if (names.Count == 0)
        {
            return [];
        }

        return
        [
            $"warning: k0s 1.36 does not start with the drop-ins that Peili may have left on {NameList.Join(names)}",
            "  They are cri-registry.toml and peili-bootstrap.toml in /etc/k0s/containerd.d. Before that upgrade, stop k0s.",
            "  Then delete them, or convert them: peili-agent configure --flavor k0s --containerd-version 2.3",
        ];
    }
}
