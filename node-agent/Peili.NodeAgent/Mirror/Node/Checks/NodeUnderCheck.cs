using Grpc.Core;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Daemon;
using Peili.Flavors;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>What a check looks at.</summary>
internal sealed record NodeUnderCheck
{
    /// <summary>The host's files.</summary>
    public required HostRoot Host { get; init; }

    /// <summary>What kind of node it is.</summary>
    public required Flavor Flavor { get; init; }

    /// <summary>The release whose rules count; null when nobody knows.</summary>
    public required ReleaseNumber? Release { get; init; }

    /// <summary>What containerd answered; null when it did not.</summary>
    public DaemonAnswers? Daemon { get; init; }

    /// <summary>Why it did not answer; null when it did, or was not asked.</summary>
    public string? Unreachable { get; init; }

    /// <summary>Whether containerd has no socket yet, and somebody said which release it will be.</summary>
    public bool IsNotStarted { get; init; }

    /// <summary>The host's path of containerd's socket.</summary>
    public required string SocketPath { get; init; }

    /// <summary>The root configuration file that somebody named, by the host's path; null for the one that containerd was started with.</summary>
    public string? NamedConfigFile { get; init; }

    /// <summary>How containerd was started; null when nothing shows it.</summary>
    public DaemonStartup? Startup { get; init; }

    /// <summary>The host's path of containerd's root configuration file: the flavor's where nothing says otherwise.</summary>
    public string ConfigFile =>
        NamedConfigFile ?? Startup?.ConfigFile ?? Moved?.Config ?? Flavor.Paths.Config ?? DaemonStartup.DefaultConfigFile;

    /// <summary>containerd's paths if the distribution runs with another data directory than its default; otherwise null.</summary>
    public MovedPaths? Moved => Daemon is null ? null : MovedPaths.Find(Flavor.Paths, Daemon);

    /// <summary>Why it is not known what containerd reads, with the place that shows it; null if it is.</summary>
    public (string Reason, string Evidence)? HiddenConfiguration => NamedConfigFile is not null ? null
        : Startup is { IsWrapped: true, Unit: { } unit } ? ($"{unit} starts containerd through another program, so its configuration file is unknown: set --containerd-config", unit)
        : (Startup is { IsConfigFileNamed: true } || Moved is not null) && !File.Exists(Host.At(ConfigFile))
            ? ("containerd was started with this configuration file, which the agent cannot read", ConfigFile)
        : null;

    /// <summary>The folder that hosts.toml files are written to.</summary>
    public required string HostsDirectory { get; init; }

    /// <summary>Whether an agent is known to write there, or was told to.</summary>
    public bool WritesHosts { get; init; }

    /// <summary>True if this process is a running agent that may write there, so that the platform's settings need not name it.</summary>
    public bool CanWriteHosts { get; init; }

    /// <summary>The registries that a running agent is to mirror, or <c>_default</c> for all. A command knows none.</summary>
    public IReadOnlyCollection<string> MirroredRegistries { get; init; } = [];

    /// <summary>False if the agent was told to keep containerd from asking the registries.</summary>
    public bool WantsFallback { get; init; } = true;

    /// <summary>A running agent keeps its hosts files up to date, and reports one that it cannot read. A command fails instead.</summary>
    public bool IsRunningAgent { get; init; }

    /// <summary>Where the backups of these files are, by the host's path; null if that is unknown.</summary>
    public string? StatePath { get; init; }

    /// <summary>Whether the agent keeps the layers that containerd would discard.</summary>
    public bool KeepsLayers { get; init; } = true;

    /// <summary>The error with which the running agent fails to keep them; otherwise null.</summary>
    public string? LayersFault { get; init; }

    /// <summary>True if the disk budget leaves no room for kept layers.</summary>
    public bool IsLayerDiskFull { get; init; }

    /// <summary>The reason why the running agent's link at <c>config_path</c> does not work; otherwise null.</summary>
    public string? LinkFault { get; init; }

    /// <summary>The agent's registry listener as containerd reaches it, such as <c>http://127.0.0.1:29950</c>.</summary>
    public required Uri Agent { get; init; }

    /// <summary>What to do about a finding, with this node's paths in it, which need not be the flavor's; null when the finding cannot occur here.</summary>
    public FlavorStep? StepFor(Finding finding)
    {
        var usual = Flavor.Paths;
        var here = usual with { Config = usual.Config is null ? null : ConfigFile, Hosts = usual.Hosts is null ? null : HostsDirectory };
        return Nodeadm.StepFor(Host, Flavor with { Paths = here }, finding);
    }

    /// <summary>A finding with what to do about it here, and what to paste into a configuration of this version.</summary>
    public NodeFinding WithStep(NodeFinding finding, int configVersion) =>
        StepFor(finding.Reason) is { } step ? finding with { Remedy = step.Text, Snippet = step.SnippetFor(configVersion) } : finding;

    /// <summary>The same with what its containerd answers, or why it does not.</summary>
    public async Task<NodeUnderCheck> AskedAsync(CancellationToken cancellationToken)
    {
        if (Flavor.Verdict == FlavorVerdict.Unsupported)
        {
            return this;
        }

        var startup = DaemonStartup.Find(Host, SocketPath, Flavor.Remediation.Units);
        var socket = Host.At(SocketPath);
        if (!Path.Exists(socket))
        {
            return this with { Startup = startup, IsNotStarted = Release is not null, Unreachable = "the socket does not exist; set --containerd-socket" + FailureAdvice.NotRoot };
        }

        try
        {
            var daemon = await DaemonInquiry.AskAsync(socket, cancellationToken);
            return this with
            {
                Startup = startup,
                Daemon = daemon,
                Release = ReleaseNumber.TryParse(daemon.Version, out var release) ? release : Release,
            };
        }
        catch (RpcException exception)
        {
            return this with { Startup = startup, Unreachable = exception.Message + FailureAdvice.NotRoot };
        }
    }
}
