using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>Fits a flavor's steps to one node's configuration: each names the file that counts, and none harms if taken alone.</summary>
internal sealed class ConfigurationRemedies
{
    private const int DropInVersion = 3;

    private readonly NodeUnderCheck _node;
    private readonly EffectiveConfiguration _configuration;
    private readonly bool _isUnmanaged;

    public ConfigurationRemedies(NodeUnderCheck node, EffectiveConfiguration configuration)
    {
        _configuration = configuration;
        _isUnmanaged = node.Flavor.MergedDropIns is { } folder
            && !K0sDropIn.IsManaged(node.Host.At(node.ConfigFile)) && !TakesDropIn(folder);
        _node = _isUnmanaged ? node with { Flavor = Unmanaged(node.Flavor) } : node;
    }

    /// <summary>Returns the findings with their remedies.</summary>
    public IEnumerable<NodeFinding> Add(IEnumerable<NodeFinding> found)
    {
        var findings = found.Select(WithRemedy).ToList();
        var pathStep = findings.Find(SetsConfigPath);
        var legacy = new LegacyRemedy(_node, _configuration);
        if (legacy.Applies)
        {
            findings = findings.ConvertAll(finding => legacy.Apply(finding, pathStep));
        }

        if (_isUnmanaged && findings.Find(SetsConfigPath) is { } step)
        {
            var message = $"{_node.ConfigFile} is not managed by {_node.Flavor.Title}, so a drop-in cannot repair it";
            findings.Add(step with { Reason = Finding.ConfigurationUnmanaged, Message = message, Evidence = _node.ConfigFile });
        }

        var dangers = findings.FindAll(finding => finding.Reason.EndangersRestart());
        var isManual = _isUnmanaged || dangers.Count > 0;
        return findings.Select(finding => After(dangers, finding)).Select(finding => isManual ? WithoutAgentCommand(finding) : finding);
    }

    private static Flavor Unmanaged(Flavor k0s) => k0s.WithoutOwnSteps() with
    {
        Restart = "systemctl restart k0sworker (on a controller: k0scontroller)",
        Remediation = new FlavorRemediation { Edits = RemediationKind.Config },
    };

    private static NodeFinding WithoutAgentCommand(NodeFinding finding) =>
        finding.Remedy is { } remedy ? finding with { Remedy = FindingRemedies.WithoutAgentCommand(remedy) } : finding;

    /// <summary>A finding can be read alone, as in JSON. So a step that restarts containerd names the steps that it depends on.</summary>
    private static NodeFinding After(List<NodeFinding> dangers, NodeFinding finding)
    {
        var restarts = finding.Reason.RequiresRestart() || finding.Reason == Finding.ConfigurationUnmanaged;
        var earlier = dangers.Where(danger => danger.Remedy != finding.Remedy).Select(danger => NameOf(danger.Reason)).ToList();
        if (!restarts || finding.Remedy is null || finding.Reason.EndangersRestart() || earlier.Count == 0)
        {
            return finding;
        }

        return finding with { Remedy = $"First take the earlier step, for {string.Join(" and ", earlier)}. {finding.Remedy}" };
    }

    private static string NameOf(Finding danger) => danger switch
    {
        Finding.LegacyMirrors => LegacyRemedy.MirrorTables,
        Finding.LegacyTls => LegacyRemedy.TlsTables,
        _ => "the invalid configuration",
    };

    /// <summary>Returns true if an owner's file imports our drop-in, and loses no setting by it.</summary>
    private bool TakesDropIn(string folder)
    {
        var release = _configuration.Release;
        var isImported = _configuration.Files.SelectMany(file => file.Imports).Any(path => Path.GetDirectoryName(path) == folder);
        var hidesSettings = release.ReplacesPluginTables && SettingPlace.FindCriTable(_configuration) is not null;
        return isImported && !hidesSettings && _configuration.RootVersion >= Math.Min(release.MaxConfigVersion, DropInVersion);
    }

    private bool SetsConfigPath(NodeFinding finding) => finding.Severity != FindingSeverity.Information
        && StepOf(finding.Reason) is Finding.ConfigPathUnset or Finding.ConfigPathList;

    /// <summary>Mixed versions that containerd accepts only hide <c>config_path</c>.</summary>
    private Finding StepOf(Finding reason) => reason switch
    {
        Finding.VersionMixing when _configuration.Refusal is null => Finding.ConfigPathUnset,
        Finding.ConfigurationInvalid when ConfigurationChecks.HasMixedVersions(_configuration) => Finding.VersionMixing,
        _ => reason,
    };

    private NodeFinding WithRemedy(NodeFinding finding)
    {
        if (finding.Severity == FindingSeverity.Information || finding.Remedy is not null)
        {
            return finding;
        }

        var reason = StepOf(finding.Reason);
        var flavor = _node.Flavor;
        var editsFile = reason.EndangersRestart() || (reason.IsRemediable() && reason != Finding.EditedSinceStart);
        if (editsFile && flavor.Remediation.Edits == RemediationKind.None && !flavor.HasOwnStepFor(reason))
        {
            var remedy = $"Peili has no steps for this on {flavor.Title}, and an edit of the file would not last. "
                + $"{flavor.Remediation.Why} Correct the setting where you made it.";
            return finding with { Remedy = remedy };
        }

        if (reason is Finding.ConfigPathUnset or Finding.ConfigPathList)
        {
            return WithConfigPathStep(finding, reason);
        }

        return WithStep(finding, _node.StepFor(reason), _configuration.RootVersion);
    }

    private NodeFinding WithConfigPathStep(NodeFinding finding, Finding reason)
    {
        var images = _configuration.Images;
        var flavor = _node.Flavor;

        // Our drop-in does not win over one that is read after it.
        if (flavor.MergedDropIns is { } folder && images.ConfigPath.Source is { } source && Path.GetDirectoryName(source.File) == folder)
        {
            var directory = !_node.WritesHosts && images.HostsDirectories is [var first, ..] ? first : _node.HostsDirectory;
            var remedy = $"Set a single directory in {source}, which overrides all other files; {flavor.Restart}.";
            return finding with { Remedy = remedy, Snippet = $"config_path = \"{directory}\"" };
        }

        if (flavor.Remediation.Edits != RemediationKind.Config)
        {
            return WithStep(finding, _node.StepFor(reason), _configuration.RootVersion);
        }

        var place = SettingPlace.Find(_configuration, images.ConfigPath.Source);
        var inThatFile = _node with { NamedConfigFile = place.File ?? _node.ConfigFile };
        return WithStep(finding, inThatFile.StepFor(reason), place.Version);
    }

    private static NodeFinding WithStep(NodeFinding finding, FlavorStep? step, int version) =>
        finding with { Remedy = step?.Text, Snippet = step?.SnippetFor(version) };
}
