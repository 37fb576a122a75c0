using System.CommandLine;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Hosts;
using Peili.Containerd.Layers;
using Peili.Containerd.Pinning;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Features.LoadedImages;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Node.Hosts;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent cleanup</c>: puts back what configure found and exits.</summary>
internal static class CleanupCommand
{
    public static Command Create()
    {
        var command = new HelpfulCommand(
            "cleanup",
            "Undo the agent's changes on this node. "
            + "Restores containerd's certs.d and k0s' drop-in byte for byte, as they were before `configure` or `serve`. From files that "
            + "were edited since, only Peili's hosts are removed. "
            + "Also removes the labels that keep layers, and staged images. "
            + "--hosts-dir defaults to the directory that was written last.",
            """
            peili-agent cleanup                                          # the directory that configure or serve wrote last
            peili-agent cleanup --hosts-dir /etc/containerd/certs.d --state-path /var/lib/peili
            """)
        {
            CommonOptions.Config,
            CommonOptions.HostsDirectory,
            NodeOptions.Flavor,
            CommonOptions.StatePath,
            NodeOptions.HostRoot,
            NodeOptions.ContainerdSocket,
            HostsOptions.KeepConfigured,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var root = NodeOptions.BindHost(parsed);
        var statePath = parsed.GetRequiredValue(CommonOptions.StatePath);
        RefuseUnreadable(root.At(statePath));
        var folder = parsed.GetValue(CommonOptions.HostsDirectory) ?? HostsDirectory.Recorded(root.At(statePath)) ?? HostsPlace.Find(parsed, root).Folder;

        // Before the hosts files, with which an empty state path goes.
        GrantFiles.DeleteAll(root.At(statePath));

        var restored = RestoreFiles(parsed, root, folder, statePath);
        HostsChange[] changes = [.. restored, .. await RemoveLabelsAsync(parsed, root, root.At(statePath), cancellationToken)];
        ConfigureCommand.Print(changes, root);
        return changes.Any(change => change.Action == HostsAction.Left) ? ExitCodes.Failure : ExitCodes.Success;
    }

    /// <summary>
    /// containerd is contacted only if an agent has recorded labels, or if its socket is named because the record is lost.
    /// </summary>
    private static async Task<HostsChange[]> RemoveLabelsAsync(
        ParseResult parsed, HostRoot root, string statePath, CancellationToken cancellationToken)
    {
        const string Labels = "the labels that keep layers";
        var record = LabelRecord.Read(statePath);
        if ((parsed.GetValue(NodeOptions.ContainerdSocket) ?? record?.Socket) is not { } socket)
        {
            return [];
        }

        try
        {
            using var containerd = new ContainerdClient(root.At(socket), record?.Namespace ?? "k8s.io");
            var leases = await new LeaseClient(containerd).DeleteStagingLeasesAsync(cancellationToken);
            var manifests = await new LayerLabels(containerd).RemoveAllAsync(cancellationToken);
            LabelRecord.Delete(statePath);
            HostsChange[] staged = leases == 0 ? [] : [new("the leases of staged images", HostsAction.Removed, $"leases: {leases}")];
            var pins = await new ImagePins(containerd).RemoveAllAsync(cancellationToken);
            LoadedNames.DeleteFile(statePath);
            HostsChange[] held = pins == 0 ? staged : [.. staged, new("the pins of images", HostsAction.Removed, $"images: {pins}")];
            return manifests == 0 ? held : [new HostsChange(Labels, HostsAction.Removed, $"manifests: {manifests}"), .. held];
        }
        catch (Exception exception) when (exception is RpcException or ArgumentException)
        {
            return [new HostsChange(Labels, HostsAction.Left, $"{socket}: {exception.Message}; start containerd and run cleanup again")];
        }
    }

    /// <summary>What cannot be seen must not be taken for nothing to put back.</summary>
    /// <exception cref="UnauthorizedAccessException">The folder is there and cannot be read.</exception>
    private static void RefuseUnreadable(string statePath)
    {
        if (Directory.Exists(statePath))
        {
            _ = Directory.GetFileSystemEntries(statePath).Length;
        }
    }

    private static List<HostsChange> RestoreFiles(ParseResult parsed, HostRoot root, string folder, string statePath)
    {
        using var progress = Progress.Start();
        progress.Say("restoring hosts.toml files");
        var hosts = new HostsDirectory(folder, statePath, root);
        var former = new FormerDirectories(root, folder, statePath);
        if (parsed.GetValue(HostsOptions.KeepConfigured))
        {
            // k0s' drop-in stays, as when an agent releases the node.
            var reading = ConfigureCommand.Read(parsed, root, folder, release: null);
            return [.. former.Release(reading.Folders), .. hosts.Release(HostsTarget.Nothing(reading))];
        }

        // First the drop-in, which stands in a folder that goes with the last of the others.
        List<HostsChange> changes = new K0sDropIn(root, statePath).Cleanup() is { } dropIn ? [dropIn] : [];
        var isFolderNamed = parsed.GetValue(CommonOptions.HostsDirectory) is not null;
        var read = ConfigureCommand.Read(parsed, root, folder, release: null).Folders;

        // Removing the drop-in restarts containerd anyway. If another one names the folder, the next agent would have to create it again.
        var avoidsRestart = read.Any(K0sWatch.Sees) || (changes.Count == 0 && K0sVersion.IsRunning(root));
        changes.AddRange(isFolderNamed ? former.Release(read) : former.Cleanup(read, avoidsRestart));
        changes.AddRange(hosts.Cleanup(read, progress.Count, avoidsRestart));
        return changes;
    }
}
