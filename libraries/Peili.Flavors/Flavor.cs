namespace Peili.Flavors;

/// <summary>A kind of node: how it is recognised, where its containerd is, and what to do there. Source: config/flavors.</summary>
public sealed record Flavor
{
    /// <summary>Its name, as in <c>--flavor</c>, also its file's name.</summary>
    public required string Name { get; init; }

    /// <summary>Its name for people.</summary>
    public required string Title { get; init; }

    /// <summary>Of several flavors that match, the highest is the node's; no two flavors have the same.</summary>
    public required int Priority { get; init; }

    /// <summary>Its containerd's paths.</summary>
    public required FlavorPaths Paths { get; init; }

    /// <summary>How a person restarts containerd; null where nobody but the platform does.</summary>
    public required string? Restart { get; init; }

    /// <summary>How the remedy is applied to a host.</summary>
    public required FlavorRemediation Remediation { get; init; }

    /// <summary>How a new node starts from its peers.</summary>
    public required FlavorBootstrap Bootstrap { get; init; }

    /// <summary>What a node is as shipped.</summary>
    public required FlavorVerdict Verdict { get; init; }

    /// <summary>The drop-ins that the platform puts into the configuration that it writes when it starts; null where it writes none.</summary>
    public string? MergedDropIns => Remediation.Edits == RemediationKind.DropIn ? Paths.DropIns : null;

    /// <summary>The verdict's reason.</summary>
    public required string Why { get; init; }

    /// <summary>False if the platform's own hosts files may name the agent. Their entries cannot hold the agent's secret.</summary>
    public required bool RegistryAuth { get; init; }

    /// <summary>True if the hosts directory is a read-only mount on the host. A pod that mounts just that folder may be able to write.</summary>
    public bool HostsAreReadOnly { get; init; }

    /// <summary>True if the platform replaces the hosts files, so that its own settings must name the agent.</summary>
    public bool ManagesHosts => !RegistryAuth && Steps.Any(step => step.Finding == Finding.HostsDirectoryOwned);

    /// <summary>
    /// True if the platform also rewrites containerd's configuration for changes that it leaves to the next reboot. A file that is newer
    /// than containerd then shows no fault.
    /// </summary>
    public bool RewritesConfiguration { get; init; }

    /// <summary>How a person works on such a node.</summary>
    public FlavorTools Tools { get; init; } = FlavorTools.Shell;

    /// <summary>What pod security asks for.</summary>
    public required string PodSecurity { get; init; }

    /// <summary>What to do for findings that are answered otherwise here than elsewhere, with <see cref="Paths"/> in it: another path, another text.</summary>
    public IReadOnlyList<FlavorStep> Steps => [.. StepTemplates.Select(step => step.For(this))];

    /// <summary>What this rests on.</summary>
    public required FlavorConfidence Confidence { get; init; }

    /// <summary>Where it was read.</summary>
    public required IReadOnlyList<string> Sources { get; init; }

    internal IReadOnlyList<FlavorRule> NodeRules { get; init; } = [];

    /// <summary>If any node matches one of these, the cluster's nodes that match no flavor have this one.</summary>
    internal IReadOnlyList<FlavorRule> ClusterRules { get; init; } = [];

    internal IReadOnlyList<FlavorRule> HostRules { get; init; } = [];

    /// <summary>The steps, with placeholders for what this flavor has.</summary>
    internal IReadOnlyList<FlavorStep> StepTemplates { get; init; } = [];

    /// <summary>What to do for findings wherever they occur: the templates of the flavor <c>unknown</c>.</summary>
    internal IReadOnlyList<FlavorStep> CommonStepTemplates { get; init; } = [];

    /// <summary>The step for a finding, this flavor's own or the one that holds everywhere; null when the finding cannot occur here.</summary>
    public FlavorStep? StepFor(Finding finding) =>
        StepTemplates.Concat(CommonStepTemplates).FirstOrDefault(step => step.Finding == finding)?.For(this);

    /// <summary>Returns true if this flavor answers the finding in its own way.</summary>
    public bool HasOwnStepFor(Finding finding) => StepTemplates.Any(step => step.Finding == finding);

    /// <summary>The same flavor with the common steps only, for a node whose owner has replaced the platform's configuration.</summary>
    public Flavor WithoutOwnSteps() => this with { StepTemplates = [] };
}
