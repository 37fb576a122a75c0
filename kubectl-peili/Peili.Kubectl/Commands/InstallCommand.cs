using System.CommandLine;
using System.Text.RegularExpressions;
using Peili.AgentApi.Arguments;
using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Features.Install;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili install</c>: installs or upgrades Peili, by default without a registry.</summary>
internal static partial class InstallCommand
{
    private const int MaxSocketLength = 107;

    /// <summary>The limit of <c>spec.agent.labels</c>.</summary>
    private const int MaxPodLabels = 32;

    private static readonly Option<string?> s_mode = new("--mode")
    {
        Description = "Mode of the RegistryMirror default. With Inspect, agents only report (default: Mirror; in an upgrade, unchanged).",
        HelpName = "Mirror|Inspect",
        CompletionSources = { nameof(MirrorMode.Mirror), nameof(MirrorMode.Inspect) },
    };

    private static readonly Option<string?> s_registry = new("--registry")
    {
        Description = "Registry and path from which the nodes pull peili-agent and peili-operator, such as registry.example/team "
            + "(default: none; in an upgrade without --images, unchanged).",
        HelpName = "REGISTRY",
    };

    private static readonly Option<string?> s_images = new("--images")
    {
        Description = "Folder with the archives of both images (default: the folder images beside this plugin).",
        HelpName = "FOLDER",
    };

    private static readonly Option<string?> s_socket = new("--containerd-socket")
    {
        Description = "Path of containerd's socket on the nodes, for the RegistryMirror default (default: that of each node's flavor).",
        HelpName = "PATH",
    };

    private static readonly Option<string[]> s_tolerate = new("--tolerate")
    {
        Description = "Key of a taint that the operator tolerates. Repeatable; an empty key clears the list (default: the last run's).",
        HelpName = "KEY",
    };

    private static readonly Option<string[]> s_podLabel = new("--pod-label")
    {
        Description = "Label for all of Peili's pods. Repeatable; an empty entry clears the list (default: the last run's).",
        HelpName = "KEY=VALUE",
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "install",
            "Install or upgrade Peili, and print the verdict of each node. The images go to the nodes through the API server, so no "
            + "registry is needed. Run it again after an interruption. "
            + "Exit status 0: ready; 1: installed, but a node is not ready; 3: failed.",
            """
            kubectl peili install --mode Inspect   # agents only report
            kubectl peili install --mode Mirror
            kubectl peili install --registry registry.example/team
            """)
        {
            s_mode, s_registry, s_images, s_socket, s_tolerate, s_podLabel, SetupOptions.DryRun, SetupOptions.Timeout,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var options = ReadOptions(parsed);
        using var installation = ClusterOptions.Connect(parsed);
        using var progress = Progress.Start();
        var steps = new Steps(progress, SetupOptions.TimeoutOf(parsed));
        if (options.Registry is null && parsed.GetValue(s_images) is null)
        {
            options = options with { Registry = await InstalledRegistry.FindAsync(installation, cancellationToken) };
        }

        var watch = new RolloutWatch(installation, steps);
        if (await new Installer(installation, options, steps).RunAsync(watch, cancellationToken) is not { } agentImage)
        {
            return ExitStatus.Success;
        }

        var isSettled = true;
        try
        {
            await watch.WaitForAgentsAsync(agentImage, options.Version, cancellationToken);
        }
        catch (TimeoutException exception) when (watch.Last is not null)
        {
            isSettled = false;
            steps.Report($"{exception.Message}. The operator keeps trying");
        }

        progress.Dispose();
        var report = TextReport.ForStandardOutput();
        Verdicts.Write(report, watch.Last!, installation.Namespace, DateTimeOffset.UtcNow);
        var summary = new InstallSummary(watch.Last!, options.Version, installation.Namespace, installation.KubectlArguments, isSettled);
        summary.Write(report);
        Console.Write(report);
        return summary.IsSuccess ? ExitStatus.Success : ExitStatus.Wrong;
    }

    private static InstallOptions ReadOptions(ParseResult parsed)
    {
        var registry = parsed.GetValue(s_registry)?.TrimEnd('/');
        if (registry is not null && !RegistryPattern().IsMatch(registry))
        {
            throw new UsageException(
                $"--registry must be a host and a path in lower case, such as registry.example:5000/team, not \"{registry}\"");
        }

        var images = parsed.GetValue(s_images);
        if (registry is not null && images is not null)
        {
            throw new UsageException("--registry and --images exclude each other");
        }

        var socket = parsed.GetValue(s_socket);
        if (socket is not null && (socket.Length > MaxSocketLength || !SocketPattern().IsMatch(socket)))
        {
            throw new UsageException(
                $"--containerd-socket must be an absolute path, such as /run/containerd/containerd.sock, not \"{socket}\"");
        }

        MirrorMode? mode = parsed.GetValue(s_mode)?.ToUpperInvariant() switch
        {
            null => null,
            "MIRROR" => MirrorMode.Mirror,
            "INSPECT" => MirrorMode.Inspect,
            _ => throw new UsageException($"--mode must be Mirror or Inspect, not \"{parsed.GetValue(s_mode)}\""),
        };
        var version = PluginVersion.Current.Split('+')[0];
        return new InstallOptions(
            version, registry, images ?? ReleaseImages.DefaultFolder, mode, socket, parsed.GetValue(SetupOptions.DryRun))
        {
            ToleratedTaints = ReadTaintKeys(parsed),
            PodLabels = ReadPodLabels(parsed),
        };
    }

    private static string[]? ReadTaintKeys(ParseResult parsed)
    {
        if (parsed.GetValue(s_tolerate) is not [_, ..] values)
        {
            return null;
        }

        string[] keys = [.. values.Where(key => key.Length > 0).Distinct(StringComparer.Ordinal)];
        if (keys.FirstOrDefault(key => !KeyPattern().IsMatch(key)) is { } invalid)
        {
            throw new UsageException($"--tolerate must be the key of a taint, without value and effect, not \"{invalid}\"");
        }

        return keys;
    }

    private static Dictionary<string, string>? ReadPodLabels(ParseResult parsed)
    {
        if (parsed.GetValue(s_podLabel) is not [_, ..] entries)
        {
            return null;
        }

        if (entries.FirstOrDefault(entry => entry.Length > 0 && !IsLabel(entry)) is { } invalid)
        {
            throw new UsageException($"--pod-label must be one label, such as example.com/team=platform, not \"{invalid}\"");
        }

        var labels = PodLabels.Parse(entries);
        return labels.Count <= MaxPodLabels ? labels : throw new UsageException($"--pod-label takes at most {MaxPodLabels} labels");

        static bool IsLabel(string entry) =>
            entry.Split('=') is [var key, var value] && KeyPattern().IsMatch(key) && LabelValuePattern().IsMatch(value);
    }

    [GeneratedRegex(@"^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LabelValuePattern();

    [GeneratedRegex(
        @"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?\z",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex KeyPattern();

    [GeneratedRegex(
        @"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[0-9]{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RegistryPattern();

    [GeneratedRegex(@"^(/[A-Za-z0-9_-][A-Za-z0-9._-]*){2,}\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SocketPattern();
}
