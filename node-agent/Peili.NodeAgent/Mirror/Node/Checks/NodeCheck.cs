using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>Says whether a node's containerd can be a client of the agent, what stands in the way, and what to do about it.</summary>
internal static class NodeCheck
{
    /// <summary>The agent's address in the snippets of flavors.</summary>
    private const string UsualAgent = "http://127.0.0.1:29950";

    private static readonly Finding[] Unsupported = [Finding.RuntimeNotContainerd, Finding.AgentNotAdmitted, Finding.ContainerdTooOld];

    /// <summary>Looks at everything but a probe.</summary>
    public static CheckReport Run(NodeUnderCheck node)
    {
        var (configuration, findings) = Find(node);
        return Report(node, configuration, findings);
    }

    /// <summary>Puts more findings into a report: the verdict may change.</summary>
    public static CheckReport With(this CheckReport report, NodeUnderCheck node, IEnumerable<NodeFinding> findings)
    {
        IReadOnlyList<NodeFinding> all = Sorted(report.Findings.Concat(findings.Select(finding => WithRemedy(node, finding, configVersion: 0))));
        return report with { Findings = all, Verdict = Verdict(node, all) };
    }

    private static (EffectiveConfiguration? Configuration, IReadOnlyList<NodeFinding> Findings) Find(NodeUnderCheck node)
    {
        if (node.Flavor.Verdict == FlavorVerdict.Unsupported)
        {
            return (null, [.. node.Flavor.Steps.Where(step => Unsupported.Contains(step.Finding)).Select(step =>
                new NodeFinding(step.Finding, FindingSeverity.Error, node.Flavor.Why, null))]);
        }

        var findings = new List<NodeFinding>();
        if (node.Unreachable is { } reason)
        {
            findings.Add(node is { IsNotStarted: true, Release: { } told }
                ? new NodeFinding(Finding.ContainerdUnreachable, FindingSeverity.Information, $"containerd is not running. The results apply to containerd {told} with the current files", node.SocketPath)
                : new NodeFinding(Finding.ContainerdUnreachable, FindingSeverity.Error, $"containerd does not respond: {reason}", node.SocketPath));
        }

        findings.AddRange(node.Daemon is { } daemon ? DaemonChecks.Find(node, daemon) : []);
        findings.AddRange(PlatformChecks.Find(node));
        findings.AddRange(Nodeadm.Find(node.Host, node.Flavor.Remediation));
        if (node.Release is not { } release)
        {
            return (null, findings);
        }

        if (!release.HasConfigPath)
        {
            var message =
                $"containerd {release} does not support config_path, which requires {ConfigurationBehavior.FirstWithConfigPath} or later";
            findings.Add(new NodeFinding(Finding.ContainerdTooOld, FindingSeverity.Error, message, node.SocketPath));
            return (null, findings);
        }

        if (node.HiddenConfiguration is var (hidden, evidence))
        {
            var finding = new NodeFinding(Finding.ConfigurationNotVisible, FindingSeverity.Error, hidden, evidence);
            findings.Add(finding with { Remedy = node.Moved?.Remedy });
            return (null, findings);
        }

        try
        {
            var configuration = ConfigurationReader.Read(node.Host, node.ConfigFile, release, node.Flavor.MergedDropIns);
            findings.AddRange(ConfigurationChecks.Find(node, configuration));
            findings.AddRange(FindInHosts(node, configuration));
            findings.AddRange(DropInChecks.Find(node, release));
            findings.AddRange(UnpackChecks.Find(node, configuration));
            findings.AddRange(node.Daemon is null ? [] : DaemonChecks.Edited(node, node.Daemon, configuration));
            return (configuration, [.. new ConfigurationRemedies(node, configuration).Add(findings)]);
        }
        catch (ConfigurationException exception)
        {
            findings.Add(new NodeFinding(Finding.ConfigurationInvalid, FindingSeverity.Error, exception.Message, node.ConfigFile));
            return (null, findings);
        }
    }

    /// <summary>A file that has vanished during the check is no finding. Its exception passes, and the check is repeated.</summary>
    private static List<NodeFinding> FindInHosts(NodeUnderCheck node, EffectiveConfiguration configuration)
    {
        var findings = new List<NodeFinding>();
        try
        {
            findings.AddRange(HostsChecks.Find(node, configuration));
            findings.AddRange(LeftoverChecks.Find(node));
        }
        catch (Exception exception) when (node.IsRunningAgent && RegistryHosts.IsUnreadable(exception))
        {
            findings.Add(HostsChecks.Unreadable(node, exception));
        }

        return [.. findings.Distinct()];
    }

    private static CheckReport Report(NodeUnderCheck node, EffectiveConfiguration? configuration, IReadOnlyList<NodeFinding> findings)
    {
        IReadOnlyList<NodeFinding> sorted = Sorted(findings.Select(finding => WithRemedy(node, finding, configuration?.RootVersion ?? 0)));
        return new CheckReport
        {
            Flavor = node.Flavor.Name,
            FlavorTitle = node.Flavor.Title,
            ContainerdVersion = node.Daemon?.Version ?? node.Release?.ToString(),
            Verdict = Verdict(node, sorted),
            Socket = node.SocketPath,
            ConfigFiles = [.. configuration?.Files.Select(file => file.Path) ?? []],
            ConfigPath = node.Daemon?.Running?.ConfigPath ?? configuration?.Images.ConfigPath.Value ?? string.Empty,
            SandboxImage = configuration?.SandboxImage,
            SyncsPulls = configuration?.Images.ImagePullWithSyncFs.Value == true,
            AccountHosts = configuration?.Images.AccountHosts,
            RegistryHeaders = configuration?.Images.Headers,
            Findings = sorted,
        };
    }

    private static List<NodeFinding> Sorted(IEnumerable<NodeFinding> findings) =>
        [.. NodePlan.Order(findings.OrderBy(finding => finding.Severity), finding => finding.ToStep())];

    private static NodeFinding WithRemedy(NodeUnderCheck node, NodeFinding finding, int configVersion)
    {
        var lacksRemedy = finding is { Severity: not FindingSeverity.Information, Remedy: null };
        var complete = lacksRemedy ? node.WithStep(finding, configVersion) : finding;
        var agent = node.Agent.GetLeftPart(UriPartial.Authority);
        return complete with { Snippet = complete.Snippet?.Replace($"\"{UsualAgent}\"", $"\"{agent}\"", StringComparison.Ordinal) };
    }

    private static FlavorVerdict Verdict(NodeUnderCheck node, IReadOnlyList<NodeFinding> findings) =>
        node.Flavor.Verdict == FlavorVerdict.Unsupported || findings.Any(finding => Unsupported.Contains(finding.Reason)) ? FlavorVerdict.Unsupported
        : findings.Any(finding => finding is { Reason: Finding.ContainerdUnreachable or Finding.ConfigurationNotVisible, Severity: not FindingSeverity.Information }) || node.Release is null ? FlavorVerdict.Unknown
        : findings.Any(finding => finding.Severity != FindingSeverity.Information) ? FlavorVerdict.NeedsConfiguration
        : FlavorVerdict.Compatible;
}
