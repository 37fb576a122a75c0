using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Containerd.Hosts;
using Peili.Flavors;
using Peili.NodeAgent.Common.Configuration;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent configure</c>: writes containerd's mirror configuration and exits.</summary>
internal static class ConfigureCommand
{
    public static Command Create()
    {
        var command = new HelpfulCommand(
            "configure",
            "Add the agent and other mirrors to containerd's certs.d, and exit. "
            + "They go in front of the existing hosts. Existing files are backed up; "
            + "`cleanup` restores them. containerd reads these files at every pull and needs no restart. On k0s, also writes the drop-in that sets config_path, "
            + "unless --hosts-dir is set. Run it before the first start of k0s to pull k0s' own images through the mirror. "
            + "It converts Peili's drop-ins to the format of --containerd-version, and fails if k0s 1.36 would refuse another one.",
            """
            peili-agent configure --dry-run                                          # preview the changes as a diff
            peili-agent configure --hosts-dir /etc/containerd/certs.d
            peili-agent configure --registry docker.io --registry ghcr.io            # only these two
            peili-agent configure --no-agent --mirror https://mirror.example         # without an agent
            peili-agent configure --flavor k0s --no-upstream --mirror http://10.0.0.1:5000 --containerd-version 1.7.24
            """)
        {
            CommonOptions.Config,
            CommonOptions.HostsDirectory,
            NodeOptions.Flavor,
            CommonOptions.StatePath,
            CommonOptions.Registries,
            CommonOptions.RegistryAddress,
            CommonOptions.RegistryAuthentication,
            HostsOptions.Mirrors,
            HostsOptions.RegistriesYaml,
            HostsOptions.NoAgent,
            HostsOptions.ReplaceExisting,
            HostsOptions.NoUpstream,
            NodeOptions.ContainerdVersion,
            NodeOptions.HostRoot,
            HostsOptions.DryRun,
        };
        command.SetAction(Run);
        return command;
    }

    private static int Run(ParseResult parsed)
    {
        var root = NodeOptions.BindHost(parsed);
        var wishes = HostsOptions.Bind(parsed, root) with { Agent = !parsed.GetValue(HostsOptions.NoAgent) };
        if (wishes is { Agent: false, Mirrors.Count: 0, Registries: null })
        {
            throw new UsageException("--no-agent requires --mirror or --registries-yaml");
        }

        var statePath = parsed.GetRequiredValue(CommonOptions.StatePath);
        var place = HostsPlace.Find(parsed, root);
        RefuseMissing(wishes, root);
        var dryRun = parsed.GetValue(HostsOptions.DryRun);
        var conversions = place.IsK0s ? DropInEdits.PlanConversions(parsed, root) : [];
        if (wishes.Agent && HostsTarget.IsReleased(root.At(statePath)))
        {
            ConvertOnly(conversions, wishes, root, dryRun);
            var rest = conversions.Count == 0 ? "nothing" : "nothing else";
            Console.WriteLine($"this node was released ({Path.Combine(statePath, "released")}); {rest} is written");
            return ExitCodes.Success;
        }

        var missing = new List<string>();
        wishes = wishes with { Registries = wishes.Registries?.Without(file => !File.Exists(root.At(file)), missing) };
        var agent = AgentEntry(parsed, wishes, root.At(statePath), dryRun);
        var hosts = new HostsDirectory(place.Folder, statePath, root);
        var reading = Read(parsed, root, place.Folder, parsed.GetValue(NodeOptions.ContainerdVersion));
        var edits = hosts.Plan(HostsTarget.Settings(wishes, parsed.GetValue(CommonOptions.Registries) ?? [], agent, reading));
        var dropIn = place.DropIn is null ? null : DropInEdits.PlanConfigPath(parsed, root, place.DropIn);
        conversions = [.. conversions.Where(edit => edit.Path != dropIn?.Path)];
        foreach (var warning in edits.Warnings)
        {
            Console.Error.WriteLine($"peili-agent: warning: {warning}");
        }

        foreach (var reason in edits.Skipped.Concat(missing))
        {
            Console.Error.WriteLine($"peili-agent: {reason}");
        }

        if (dryRun)
        {
            var dropIns = dropIn is null ? conversions : [.. conversions, dropIn];
            HostsPreview.Print(edits.Authorities, edits.Link, [.. edits.Files, .. dropIns], wishes, root);
        }
        else
        {
            // What an option that is missing this time takes away from an earlier run's would go unnoticed.
            HostsPreview.PrintDiffs([.. edits.Files.Where(edit => edit.IsOurs)], wishes, root);
            HostsChange[] changes = [.. Apply(hosts, edits), .. conversions.Select(K0sConversion.Apply)];
            Print([.. changes, .. dropIn is null ? [] : (HostsChange[])[place.DropIn!.Apply(dropIn)]], root);
        }

        var isLinked = reading.IgnoredList is { } list && new ConfigPathLink(root, list, place.Folder).FindObstacle() is null;
        if (!isLinked && place.FindIgnoredList(parsed, root) is { } ignored)
        {
            Console.Error.WriteLine(
                $"peili-agent: {ignored}: config_path is a list of directories, which the containerd of this k0s version ignores. Set a single directory: config_path = \"{place.Folder}\"");
            return ExitCodes.Failure;
        }

        return edits.Skipped.Count + missing.Count == 0 ? ExitCodes.Success : ExitCodes.Failure;
    }

    /// <summary>How this host's containerd reads the folder, by the configuration that it was started with, or that its unit names.</summary>
    internal static HostsReading Read(ParseResult parsed, HostRoot root, string folder, ReleaseNumber? release)
    {
        var flavors = FlavorCatalog.BuiltIn;
        var (_, flavor) = NodeOptions.Bind(parsed, flavors);
        var startup = DaemonStartup.Find(root, flavor.Paths.Socket ?? flavors.Unknown.Paths.Socket!, flavor.Remediation.Units);
        return HostsReading.Find(
            root, startup?.ConfigFile ?? flavor.Paths.Config ?? flavors.Unknown.Paths.Config!, folder, release, flavor.MergedDropIns)
            .On(flavor.Name);
    }

    /// <summary>Stores the agent's secret and certificate if they are missing. A dry run stores nothing.</summary>
    private static HostEntry AgentEntry(ParseResult parsed, HostsWishes wishes, string statePath, bool dryRun)
    {
        var address = parsed.GetRequiredValue(CommonOptions.RegistryAddress);
        if (!wishes.Agent || parsed.GetRequiredValue(CommonOptions.RegistryAuthentication).Value == RegistryAuthentication.None)
        {
            return HostsTarget.Agent(address, secret: null, certificate: null);
        }

        var secret = dryRun && !RegistrySecretFile.Exists(statePath) ? HostsPreview.Mask : RegistrySecretFile.ReadOrCreate(statePath);
        using var certificate = dryRun
            ? RegistryCertificate.Read(statePath, address) ?? RegistryCertificate.Create(address)
            : RegistryCertificate.ReadOrCreate(statePath, address);
        return HostsTarget.Agent(address, secret, certificate.ExportCertificatePem());
    }

    private static IReadOnlyList<HostsChange> Apply(HostsDirectory hosts, HostsEdits edits)
    {
        using var progress = Progress.Start();
        progress.Say("writing hosts.toml files");
        return hosts.Apply(edits, progress.Count);
    }

    /// <summary>One line a file that changed.</summary>
    internal static void Print(IReadOnlyCollection<HostsChange> changes, HostRoot root)
    {
        foreach (var change in changes)
        {
            Console.WriteLine($"{Word(change.Action)} {root.HostPath(change.Path)}{(change.Remark is null ? string.Empty : $" ({change.Remark})")}");
        }

        if (changes.Count == 0)
        {
            Console.WriteLine("nothing to change");
        }
    }

    /// <summary>containerd fails every pull of a registry whose hosts.toml names a certificate that is not there.</summary>
    private static void RefuseMissing(HostsWishes wishes, HostRoot root)
    {
        if (wishes.Mirrors.SelectMany(mirror => mirror.Files).FirstOrDefault(file => !File.Exists(root.At(file))) is { } missing)
        {
            throw new UsageException($"{missing} does not exist. containerd would fail every pull that needs it. In a container, set --host-root");
        }
    }

    /// <summary>A released node gets no hosts files. It has kept its drop-ins, though, and k0s must still start with them.</summary>
    private static void ConvertOnly(IReadOnlyList<HostsEdit> conversions, HostsWishes wishes, HostRoot root, bool dryRun)
    {
        if (dryRun)
        {
            HostsPreview.PrintDiffs(conversions, wishes, root);
        }
        else if (conversions.Count > 0)
        {
            Print([.. conversions.Select(K0sConversion.Apply)], root);
        }
    }

    private static string Word(HostsAction action) => action switch
    {
        HostsAction.Written => "wrote",
        HostsAction.Restored => "restored",
        HostsAction.Removed => "removed",
        HostsAction.Left => "could not restore",
        _ => "removed Peili's hosts from",
    };
}
