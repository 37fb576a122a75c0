using System.Text.RegularExpressions;
using Peili.AgentApi.Reports.Checks;
using Peili.Containerd.Configuration;
using Peili.Containerd.Toml;

namespace Peili.NodeAgent.Tests.Flavors;

/// <summary>A person who configures a host, and later does what a step says. A generated file stands for its template.</summary>
internal sealed class NodeOwner(GoldenHost host)
{
    public const string Registry = "registry.corp.test";
    public const string Mirror = "http://127.0.0.1:5999/v2/project";
    public const long OwnDownloads = 7;

    private static readonly string[] s_plugins = ["cri", "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images"];

    /// <summary>True if the owner's mirror went into the platform's settings, which no stand-in renders.</summary>
    public bool HasUsedPlatform { get; private set; }

    private string RootFile => host.Flavor.Paths.Config!;

    public EffectiveConfiguration Read() => ConfigurationReader.Read(host.Root, RootFile, host.Release!.Value, host.Flavor.MergedDropIns);

    public void Make(OwnersChange change)
    {
        var shipped = Read();
        var version = Math.Min(shipped.RootVersion, s_plugins.Length);
        var table = $"plugins.'{s_plugins[version - 1]}'";
        if (change == OwnersChange.OwnConfiguration)
        {
            host.Write(RootFile, $"version = {version}\nimports = ['/etc/own/cri.toml']\n");
            host.Write("/etc/own/cri.toml", $"version = {version}\n[{table}]\nmax_concurrent_downloads = {OwnDownloads}\n");
        }
        else if (change != OwnersChange.None)
        {
            var usual = shipped.Images.ConfigPath.Source?.File ?? RootFile;
            var file = host.Flavor.MergedDropIns is { } folder ? $"{folder}/mirrors.toml" : usual;
            PlatformStandIns.Merge(host, file, $"""
                version = {version}
                [{table}.registry]
                config_path = '{host.Flavor.Paths.Hosts}'
                mirrors.'{Registry}'.endpoint = ['{Mirror}']
                configs.'{Registry}'.tls.insecure_skip_verify = true
                """);
            if (change == OwnersChange.LegacyTables)
            {
                Delete(file, "config_path");
            }
        }
    }

    /// <summary>Takes one step of the plan. One that names no file of the host is for the platform.</summary>
    public void Take(string step, CheckReport report)
    {
        var lines = step.Split('\n');
        var snippet = string.Concat(lines.Skip(1).Select(line => $"{line[4..]}\n"));
        (string Words, Action<string> Act)[] sentences =
        [
            ("Write these hosts files", _ => WriteFiles(snippet)),
            (@"Delete all tables of registry\.mirrors.*? in (?<file>/\S+toml)", file => Delete(file, "mirrors")),
            (@"Delete all tables of .*?\.tls in (?<file>/\S+toml)", file => Delete(file, "configs")),
            (@"Set config_path to \S+ in (?<file>/\S+toml)", file => PlatformStandIns.Merge(host, file, snippet)),
            (@"[Cc]reate (?<file>/\S+toml)", file => host.Write(file, snippet)),
            ("Remove the CRI plugin from disabled_plugins", _ => PlatformStandIns.Merge(host, RootFile, "disabled_plugins = []")),
            ("Edit containerd-template.toml", _ => EditSnapTemplate(snippet)),
            ("move its registry.mirrors and registry.configs to", _ => MoveToRegistriesFile(snippet)),
            ("Update to Bottlerocket", _ => UpdateBottlerocket()),
        ];
        var found = sentences
            .Select(sentence => (Match: Regex.Match(lines[0], sentence.Words, RegexOptions.None, TimeSpan.FromMinutes(1)), sentence.Act))
            .Where(sentence => sentence.Match.Success).OrderBy(sentence => sentence.Match.Index).ToList();
        found.ForEach(sentence => sentence.Act(sentence.Match.Groups["file"].Value));
        if (found.Count == 0)
        {
            HasUsedPlatform |= !host.Flavor.RegistryAuth;
            PlatformStandIns.Apply(host, report);
        }
    }

    private void WriteFiles(string snippet)
    {
        foreach (var file in snippet.Split("# ", StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('\n', 2)))
        {
            host.Write(file[0], file[1]);
        }
    }

    private void EditSnapTemplate(string snippet) =>
        PlatformStandIns.Merge(host, RootFile, snippet.Replace("${SNAP_DATA}", "/var/snap/microk8s/8511", StringComparison.Ordinal));

    private void MoveToRegistriesFile(string snippet)
    {
        HasUsedPlatform = true;
        Delete(RootFile, "mirrors");
        Delete(RootFile, "configs");
        PlatformStandIns.Merge(host, RootFile, snippet);
    }

    private void UpdateBottlerocket()
    {
        HasUsedPlatform = true;
        Delete(RootFile, "mirrors");
    }

    private void Delete(string file, string key)
    {
        var document = TomlDocument.Parse(host.Read(file));
        foreach (var plugin in s_plugins)
        {
            document.Remove("plugins", plugin, "registry", key);
        }

        host.Write(file, document.ToString());
    }
}
