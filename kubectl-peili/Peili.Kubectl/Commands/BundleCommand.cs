using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Peili.Kubectl.Common;
using Peili.Kubectl.Status.Bundle;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili bundle</c>: everything that somebody who helps wants to see, in one file.</summary>
internal static class BundleCommand
{
    private const string LeftOut = "Secrets are not read. Values of environment variables, passwords, tokens, keys, credentials and header values are replaced by [removed].";

    private static readonly Option<string?> s_file = new("--file", "-f")
    {
        Description = "Output file (default: peili-bundle-TIME.tar.gz in the current directory).",
        HelpName = "FILE",
    };

    private static readonly Option<int> s_maxAgents = new("--max-agents")
    {
        Description = "Maximum number of agents to query, starting with those of nodes that are not ready.",
        HelpName = "N",
        DefaultValueFactory = _ => 20,
    };

    public static Command Create()
    {
        s_maxAgents.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && !(int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 0))
            {
                result.AddError($"--max-agents must be an integer of at least 0, not \"{text}\"");
            }
        });
        var command = new HelpfulCommand(
            "bundle",
            "Write a support archive. "
            + "It has resources, events, versions, the state of agents, and the last 5000 lines (at most 1 MiB) of each log of the "
            + "operator and agents. "
            + $"{LeftOut} manifest.json lists the contents, and what could not be collected. Exit status 0: written; 3: failed.",
            "kubectl peili bundle --file support.tar.gz && tar -tzf support.tar.gz")
        {
            s_file, s_maxAgents,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        using var progress = Progress.Start();
        progress.Say($"querying {installation.Server}");
        var kubernetes = await installation.Client.GetVersionAsync(cancellationToken);
        var nodes = await installation.ReadNodesAsync(cancellationToken);

        var now = DateTimeOffset.UtcNow;
        var path = parsed.GetValue(s_file) ?? string.Create(CultureInfo.InvariantCulture, $"peili-bundle-{now:yyyyMMdd'T'HHmmss'Z'}.tar.gz");
        await using var archive = new BundleArchive(path, now);
        var collector = new BundleCollector(installation, StatusFeatures.All, archive, progress);
        await collector.CollectAsync(nodes, parsed.GetValue(s_maxAgents), cancellationToken);
        var manifest = new BundleManifest(
            now,
            PluginVersion.Current,
            kubernetes.GitVersion,
            installation.Namespace,
            nodes.GroupBy(node => node.Status?.Agent?.Version is { Length: > 0 } version ? version : "unknown", StringComparer.Ordinal).ToDictionary(group => group.Key, group => group.Count(), StringComparer.Ordinal),
            LeftOut,
            archive.Files,
            archive.Missing);
        await archive.AddJsonAsync("manifest.json", JsonSerializer.SerializeToNode(manifest, BundleJson.Readable().BundleManifest), cancellationToken);
        var bytes = await archive.CompleteAsync(cancellationToken);

        progress.Dispose();
        var report = TextReport.ForStandardOutput();
        report.Line($"{path}: {ByteCount.Format(bytes)}, {archive.Files.Count} files, without secrets; review it before you send it");
        foreach (var missing in archive.Missing)
        {
            report.Paragraph(new Cell($"missing: {missing.Path}: {missing.Why}", Tint.Yellow));
        }

        Console.Write(report);
        return ExitStatus.Success;
    }
}
