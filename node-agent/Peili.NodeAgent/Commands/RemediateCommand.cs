using System.CommandLine;
using System.Globalization;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Configuration;
using Peili.Flavors;
using Peili.NodeAgent.Features.Remediation;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.Terminal;
using Tmds.DBus.Protocol;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent remediate</c>: applies what check recommends on this host, safely.</summary>
internal static class RemediateCommand
{
    private const int NotHere = 2;
    private const int ContainersLost = 3;
    private const int MaxUnpacks = 64;

    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Print the changes as a unified diff and the units to restart, without applying them. Credentials are masked as ***.",
    };

    private static readonly Option<bool> NoRestart = new("--no-restart")
    {
        Description = "Edit the configuration, and leave the restart of containerd to you or to the next reboot.",
    };

    private static readonly Option<int?> ConcurrentUnpacks = new("--concurrent-unpacks")
    {
        Description = $"Also set max_concurrent_unpacks, the number of layers that containerd unpacks at once, from 1 to {MaxUnpacks}. Refused where it has no effect or does harm (default: unchanged).",
        HelpName = "NUMBER",
        CustomParser = result =>
        {
            if (int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is >= 1 and <= MaxUnpacks)
            {
                return number;
            }

            result.AddError($"{CommonOptions.NameOf(result)} must be an integer from 1 to {MaxUnpacks}, not \"{result.Tokens[0].Value}\"");
            return null;
        },
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "remediate",
            "Apply the remedy that `check` prints. "
            + "Edits containerd's configuration, restarts containerd through systemd, and waits for it and its CRI plugin. "
            + "If they do not start, all changes are reverted. Exit status 0: done, or nothing to do; 1: failed and reverted; 2: not fixable by a file "
            + "on this host, prints what to do instead; 3: containerd lost running containers in its restart, prints their names.",
            """
            peili-agent check                    # find the problems
            peili-agent remediate --dry-run      # preview the edits and restarts
            peili-agent remediate                # on one node at a time, as root
            """)
        {
            CommonOptions.Config,
        };
        NodeLook.AddTo(command);
        command.Options.Add(ConcurrentUnpacks);
        command.Options.Add(NoRestart);
        command.Options.Add(DryRun);
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var node = await LookAsync(parsed, cancellationToken);
        var report = NodeCheck.Run(node);
        if (report.Verdict == FlavorVerdict.Unsupported)
        {
            return Refuse(report, node.Flavor.Why);
        }

        if (node.HiddenConfiguration is var (hidden, _))
        {
            return Refuse(report, hidden);
        }

        if (node.Release is not { } release)
        {
            return Fail($"containerd does not respond ({node.Unreachable}) and its version is needed: start containerd, or set --containerd-version");
        }

        try
        {
            var planner = new Planner(node.Host, node.Flavor, node.ConfigFile, node.HostsDirectory, release, node.StatePath!, node.WritesHosts)
            {
                ConcurrentUnpacks = parsed.GetValue(ConcurrentUnpacks),
            };
            var plan = planner.Make();
            var unmanaged = report.Findings.FirstOrDefault(finding => finding.Reason == Finding.ConfigurationUnmanaged);
            if (plan.Refusal is null && unmanaged is not null)
            {
                return Refuse(report, unmanaged.Message);
            }

            var editsOnlyBootFiles = plan.IsOnlyForBoot && !IsStale(report);
            if ((parsed.GetValue(NoRestart) || editsOnlyBootFiles) && plan.Refusal is null && (plan.Edits.Count > 0 || IsStale(report)))
            {
                return EditOnly(parsed, node, planner, plan, report);
            }

            return plan.Refusal is { } refusal ? Refuse(report, refusal)
                : plan.Edits.Count > 0 ? await CarryOutAsync(parsed, node, planner, plan, cancellationToken)
                : IsStale(report) && node.Flavor.Remediation.Units.Count > 0 ? await RestartAsync(parsed, node, planner, cancellationToken)
                : report.Findings.Any(finding => finding.Severity == FindingSeverity.Error) ? Refuse(report, "containerd's configuration needs no change")
                : Succeed("nothing to do");
        }
        catch (ConfigurationException exception)
        {
            return Fail(exception.Message);
        }
        catch (Exception exception) when (exception is DBusErrorReplyException or TimeoutException)
        {
            return Fail($"{exception.Message}; nothing was changed");
        }
    }

    private static async Task<int> CarryOutAsync(ParseResult parsed, NodeUnderCheck node, Planner planner, Plan plan, CancellationToken cancellationToken)
    {
        Console.WriteLine($"setting: {plan.Wish}");
        if (!parsed.GetValue(DryRun))
        {
            var result = await ActAsync(parsed, node, planner, remediator => remediator.RunAsync(plan, cancellationToken));
            return Conclude(result, node, "remediation failed");
        }

        foreach (var edit in plan.Edits)
        {
            Console.Write(RemedyPreview.Of(edit));
        }

        return Succeed(RestartPreview(node));
    }

    private static int EditOnly(ParseResult parsed, NodeUnderCheck node, Planner planner, Plan plan, CheckReport report)
    {
        if (node.Flavor.Remediation.Units.Count == 0)
        {
            return Refuse(report, $"{RestartPreview(node)} after an edit, so --no-restart cannot be honored");
        }

        if (parsed.GetValue(DryRun))
        {
            foreach (var edit in plan.Edits)
            {
                Console.Write(RemedyPreview.Of(edit));
            }

            return Succeed("would not restart containerd");
        }

        using var progress = Progress.Start();
        if (plan.Edits.Count > 0 && !CreateRemediator(parsed, node, planner, progress).Edit(plan))
        {
            return Fail("remediation failed");
        }

        return Succeed(plan.IsOnlyForBoot && !IsStale(report)
            ? "the files for the next boot are correct"
            : $"the files are correct. They take effect at the next reboot, or after: systemctl restart {ServiceOf(node)}");
    }

    /// <summary>Somebody edited the files and did not restart containerd; or an earlier run was killed in between.</summary>
    private static async Task<int> RestartAsync(ParseResult parsed, NodeUnderCheck node, Planner planner, CancellationToken cancellationToken)
    {
        Console.WriteLine("the files are correct, but containerd was not restarted after they changed");
        if (parsed.GetValue(DryRun))
        {
            return Succeed(RestartPreview(node));
        }

        var result = await ActAsync(parsed, node, planner, remediator => remediator.RestartAsync(cancellationToken));
        return Conclude(result, node, "the restart failed");
    }

    /// <summary>The operator reports the last line of a run that has lost containers.</summary>
    private static int Conclude(RemediationResult result, NodeUnderCheck node, string failure)
    {
        var failed = $"{failure}; see containerd's log (journalctl -u {ServiceOf(node)})";
        if (result.Loss is null)
        {
            return result.IsApplied ? Succeed("done") : Fail(failed);
        }

        Console.Error.WriteLine($"peili-agent: {result.Loss}. Result: {(result.IsApplied ? "the configuration is repaired" : failed)}");
        return ContainersLost;
    }

    private static bool IsStale(CheckReport report) => report.Findings.Any(finding => finding.Reason == Finding.EditedSinceStart);

    private static async Task<NodeUnderCheck> LookAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var progress = Progress.Start();
        progress.Say("querying containerd");
        return await NodeLook.LookAsync(parsed, cancellationToken);
    }

    private static async Task<RemediationResult> ActAsync(
        ParseResult parsed, NodeUnderCheck node, Planner planner, Func<Remediator, Task<RemediationResult>> act)
    {
        using var progress = Progress.Start();
        return await act(CreateRemediator(parsed, node, planner, progress));
    }

    private static Remediator CreateRemediator(ParseResult parsed, NodeUnderCheck node, Planner planner, Progress progress) =>
        new(
            node.Host, node.Flavor, planner, node.SocketPath, node.Startup?.Unit, parsed.GetRequiredValue(CommonOptions.StatePath),
            progress);

    /// <summary>The unit that has containerd's log: a platform's own where that starts it.</summary>
    private static string ServiceOf(NodeUnderCheck node) => node.Startup?.Unit ?? (node.Flavor.Remediation.Units is [var unit, ..] ? unit : node.Flavor.Name);

    private static string RestartPreview(NodeUnderCheck node) => node.Flavor.Remediation.Units is { Count: > 0 } units
        ? $"would restart {string.Join(" or ", units)}"
        : $"{node.Flavor.Title} restarts containerd by itself";

    private static int Succeed(string message)
    {
        Console.WriteLine(message);
        return ExitCodes.Success;
    }

    private static int Fail(string message)
    {
        Console.Error.WriteLine($"peili-agent: {message}");
        return ExitCodes.Failure;
    }

    private static int Refuse(CheckReport report, string reason)
    {
        Console.WriteLine($"nothing was changed: {reason}");
        var page = TextReport.ForStandardOutput();
        CheckTable.Write(report, page);
        Console.Write(page);
        return NotHere;
    }
}
