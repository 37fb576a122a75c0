using System.Text.RegularExpressions;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary>
/// Runs the <c>sh cluster</c> blocks of the manual in a shell, as a reader pastes them. Only the names that readers must choose themselves
/// are replaced, and <c>make package</c> yields the package that the tests have built. A <c>text cluster</c> block that follows such a
/// block must match its output.
/// </summary>
internal sealed partial class ManualReader(RealCluster cluster, string package, params string[] pages) : IDisposable
{
    private const string Commands = "sh cluster";
    private const string Output = "text cluster";

    private readonly string _directory = Directory.CreateTempSubdirectory("peili-manual-").FullName;
    private readonly HashSet<(string Page, string Text)> _executed = [];

    /// <summary>The reader's own names, by the examples in the manual.</summary>
    public Dictionary<string, string> Names { get; } = new(StringComparer.Ordinal);

    /// <summary>The commands of the pages that have not been run, and the output in any page that has not been compared.</summary>
    public IEnumerable<(string Page, string Text)> Unexecuted =>
        pages.SelectMany(page => ReadBlocks(page, Commands).Select(text => (page, text)))
            .Concat(AllPages.SelectMany(page => ReadBlocks(page, Output).Select(text => (page, text))))
            .Except(_executed);

    private static IEnumerable<string> AllPages => Directory.EnumerateFiles(Checkout.PathOf("docs"), "*.md", SearchOption.AllDirectories)
        .Select(file => Path.GetRelativePath(Checkout.PathOf(), file)).Append("README.md");

    /// <summary>Saves a file in the reader's working directory.</summary>
    public void Save(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Saves the YAML block of a page that contains a text.</summary>
    public void SaveBlock(string name, string page, string containing) => Save(name, ReplaceNames(FindBlock(page, "yaml", containing)));

    /// <summary>Runs the block of a page that contains a text, and returns all that it prints. Each command must succeed.</summary>
    /// <param name="page">The page's path.</param>
    /// <param name="containing">A text that only this block contains.</param>
    /// <param name="machine">Where it runs, if it has to reach the registry.</param>
    /// <param name="exitCode">The expected exit status, for a block that shows a fault.</param>
    public async Task<string> RunAsync(string page, string containing, Machine? machine = null, int exitCode = 0)
    {
        var block = FindBlock(page, Commands, containing);
        _executed.Add((page, block));
        var script = $$"""
            set -e
            cd "$HOME"
            make() { if [ "$*" = package ]; then ln -s "$PACKAGE" dist; else command make -C "$CHECKOUT" DIST="$PACKAGE" "$@"; fi; }
            {{ReplaceNames(block)}}
            """;
        var path = $"{_directory}/peili:{Path.GetDirectoryName(Helm.Three.Program)}:{Environment.GetEnvironmentVariable("PATH")}";
        string[] arguments =
        [
            $"HOME={_directory}", $"PATH={path}", $"KUBECONFIG={cluster.Kubernetes.KubeConfig}", $"PACKAGE={package}",
            $"CHECKOUT={Checkout.PathOf()}", "PASSWORD=secret", "NO_PROXY=*", "no_proxy=*", "bash", "-c", script,
        ];
        var cancellation = TestContext.Current.CancellationToken;
        var result = machine is null
            ? await Command.RunAsync("env", arguments, "", cancellation)
            : await machine.RunAsync("env", arguments, cancellation);
        if (result.ExitCode != exitCode)
        {
            Assert.Fail($"{page}: {result.Error}\n{block}\n{result.Output}\n{await cluster.DescribeAsync()}");
        }

        if (FindShownOutput(page, block) is { } shown)
        {
            _executed.Add((page, shown));
            ShownOutput.ShouldBeIn(ReplaceNames(shown), result.Output, page);
        }

        return result.Output + result.Error;
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static string FindBlock(string page, string kind, string containing) =>
        ReadBlocks(page, kind).Where(text => text.Contains(containing, StringComparison.Ordinal)).ShouldHaveSingleItem(containing);

    private static string? FindShownOutput(string page, string commands)
    {
        var blocks = Block().Matches(File.ReadAllText(Checkout.PathOf(page)));
        var next = blocks.First(block => block.Groups["text"].Value == commands).NextMatch();
        return next.Groups["kind"].Value == Output ? next.Groups["text"].Value : null;
    }

    private static IEnumerable<string> ReadBlocks(string page, string kind) => Block().Matches(File.ReadAllText(Checkout.PathOf(page)))
        .Where(block => block.Groups["kind"].Value == kind)
        .Select(block => block.Groups["text"].Value);

    [GeneratedRegex(@"^ *```(?<kind>[^\n]+)\n(?<text>.*?)^ *```$", RegexOptions.Multiline | RegexOptions.Singleline, 60_000)]
    private static partial Regex Block();

    private string ReplaceNames(string text) =>
        Names.Aggregate(text, (replaced, name) => replaced.Replace(name.Key, name.Value, StringComparison.Ordinal));
}
