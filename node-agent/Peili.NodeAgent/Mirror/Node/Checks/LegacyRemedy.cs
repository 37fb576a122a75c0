using System.Text;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.Containerd.Hosts;
using Peili.Flavors;

namespace Peili.NodeAgent.Mirror.Node.Checks;

/// <summary>
/// The way from deprecated registry tables to <c>config_path</c>. The hosts files come first, and the tables go in the step that sets
/// <c>config_path</c>. So the node has its mirrors and its CRI plugin after each step.
/// </summary>
internal sealed class LegacyRemedy(NodeUnderCheck node, EffectiveConfiguration configuration)
{
    public const string MirrorTables = "registry.mirrors";
    public const string TlsTables = "registry.configs.*.tls";

    /// <summary>With the other steps, it fits the 4,096 characters that a status has for a remedy.</summary>
    private const int MaxSnippetLength = 2400;

    /// <summary>True if there are such tables, and the platform leaves the hosts files to the node's owner.</summary>
    public bool Applies =>
        Mirrors.Count + Tls.Count > 0 && node.Flavor.RegistryAuth && !node.Flavor.HasOwnStepFor(Finding.HostsDirectoryOwned);

    private IReadOnlyList<Setting<string>> Mirrors => configuration.Images.Mirrors;

    private IReadOnlyList<Setting<string>> Tls => configuration.Release.RejectsTlsWithConfigPath ? configuration.Images.ConfigsWithTls : [];

    private string Tables => (Mirrors.Count, Tls.Count) switch
    {
        (_, 0) => MirrorTables,
        (0, _) => TlsTables,
        _ => $"{MirrorTables} and {TlsTables}",
    };

    /// <summary>Returns a finding with its part of the way.</summary>
    /// <param name="finding">Any finding of the node.</param>
    /// <param name="pathStep">The finding whose step sets <c>config_path</c>; null if that is set already.</param>
    public NodeFinding Apply(NodeFinding finding, NodeFinding? pathStep)
    {
        if (finding == pathStep)
        {
            return finding with { Remedy = $"{DescribeDeletion()} {finding.Remedy}" };
        }

        if (finding.Reason is not (Finding.LegacyMirrors or Finding.LegacyTls))
        {
            return finding;
        }

        var copy = $"Write these hosts files, which replace {Tables}. If one exists, keep your own entries in it.";
        var remedy = pathStep is null ? $"{copy} {DescribeDeletion()} Then: {node.Flavor.Restart}." : copy;
        return finding with { Remedy = remedy, Snippet = ListHostsFiles() };
    }

    private string DescribeDeletion()
    {
        var files = Mirrors.Concat(Tls).Select(table => table.Source?.File ?? node.ConfigFile).Distinct(StringComparer.Ordinal);
        var isGenerated = node.Flavor.Remediation is { Edits: RemediationKind.None } or { BootFile: not null };
        var origin = isGenerated ? ", and in the template or user data from which that is generated" : "";
        return $"Delete all tables of {Tables} in {string.Join(" and ", files)}{origin}: beside config_path, they stop the CRI plugin.";
    }

    private string ListHostsFiles()
    {
        var read = configuration.Images.HostsDirectories;
        var directory = read.Count == 0 || read.Contains(node.HostsDirectory) ? node.HostsDirectory : read[0];
        var snippet = new StringBuilder();
        var omitted = 0;
        foreach (var (folder, text) in configuration.LegacyRegistries.ToHostsFiles())
        {
            var file = $"# {directory}/{folder.ReplaceLineEndings(" ")}/{HostsFolder.FileName}\n{text}";
            if (snippet.Length + file.Length > MaxSnippetLength)
            {
                omitted++;
                continue;
            }

            snippet.Append(file);
        }

        return omitted == 0 ? snippet.ToString() : $"{snippet}# Not shown: {omitted} more. Write a file like these for each other table.\n";
    }
}
