using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.Containerd;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Commands;

/// <summary>Plans what <c>configure</c> changes in the drop-ins of k0s.</summary>
internal static class DropInEdits
{
    /// <summary>Returns the edits that give Peili's existing drop-ins the format of this host's k0s.</summary>
    /// <exception cref="InvalidDataException">k0s would refuse another drop-in, or runs with the other format.</exception>
    public static IReadOnlyList<HostsEdit> PlanConversions(ParseResult parsed, HostRoot root)
    {
        // An owner's configuration of version 2 does not prove an old k0s, so the way back needs the option.
        var isAsked = parsed.GetValue(NodeOptions.ContainerdVersion) is not null;
        if (FindVersion(parsed, root) is not { } version || (version != K0sDropInFile.NewVersion && !isAsked))
        {
            return [];
        }

        var edits = new K0sConversion(root, parsed.GetRequiredValue(CommonOptions.StatePath)).Plan(version);
        if (edits.Count > 0)
        {
            RefuseOtherRunning(parsed, root, version);
        }

        return edits;
    }

    /// <summary>Returns the edit that sets <c>config_path</c>; null if the drop-in is as it should be.</summary>
    public static HostsEdit? PlanConfigPath(ParseResult parsed, HostRoot root, K0sDropIn dropIn)
    {
        var version = FindVersion(parsed, root) ?? throw new UsageException(
            $"{NodeOptions.ContainerdVersion.Name} is required, because there is no k0s on this host to detect it from: "
            + "1.7 for k0s up to 1.35, 2.3 for k0s 1.36 and later");
        RefuseOtherRunning(parsed, root, version);
        return dropIn.Plan(version);
    }

    private static int? FindVersion(ParseResult parsed, HostRoot root) => parsed.GetValue(NodeOptions.ContainerdVersion) switch
    {
        null => K0sVersion.FindConfigurationVersion(root),
        { HasCriImagesPlugin: true } => K0sDropInFile.NewVersion,
        _ => 2,
    };

    private static void RefuseOtherRunning(ParseResult parsed, HostRoot root, int version)
    {
        var option = NodeOptions.ContainerdVersion;
        if (parsed.GetValue(option) is { } release && K0sVersion.FindRunningVersion(root) is { } running && running != version)
        {
            throw new InvalidDataException(
                $"k0s is running and would restart its containerd with a drop-in for containerd {release}, "
                + $"which its containerd cannot read: stop k0s first, or omit {option.Name}");
        }
    }
}
