using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>The drop-ins with which k0s 1.36 does not start. Before that version, only Peili's own are worth a note.</summary>
internal static class DropInChecks
{
    private const string Command = "peili-agent configure --flavor k0s --containerd-version 2.3";

    public static IEnumerable<NodeFinding> Find(NodeUnderCheck node, ReleaseNumber release)
    {
        if (node.Flavor.MergedDropIns != K0sDropIn.Folder)
        {
            return [];
        }

        // An earlier k0s can run a containerd 2 of the owner's.
        var isDue = release.HasCriImagesPlugin && K0sVersion.FindRunningVersion(node.Host) is null or K0sDropInFile.NewVersion;
        try
        {
            var refused = K0sDropInFile.ReadAll(node.Host).Where(file => file.Refusal is not null);
            return [.. refused.Where(file => isDue || file.IsOurs).Select(file => FindingOf(file, isDue))];
        }
        catch (InvalidDataException exception)
        {
            // containerd 1 accepts some files that are not TOML, and an owner's configuration need not import them.
            var message = $"a drop-in cannot be checked for k0s 1.36: {exception.Message}";
            return [new NodeFinding(Finding.DropInOutdated, FindingSeverity.Information, message, K0sDropIn.Folder, "Correct that file.")];
        }
    }

    private static NodeFinding FindingOf(K0sDropInFile file, bool isDue) => new(
        Finding.DropInOutdated,
        isDue ? FindingSeverity.Warning : FindingSeverity.Information,
        $"k0s 1.36 and later do not start with {file.Location}, which has the format of containerd 1",
        file.Location,
        (file.IsOurs, isDue) switch
        {
            (true, false) => $"When you upgrade k0s to 1.36, stop it first, and run on the node: {Command}",
            (true, true) => $"Run on the node: {Command}",
            _ => $"Rewrite {file.Location} with version = 3 and without the table io.containerd.grpc.v1.cri, or remove it.",
        });
}
