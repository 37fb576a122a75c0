using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Chart.Tests.Support;

/// <summary>The chart of 0.6.0, the last that created its RegistryMirrors as hooks, in a temporary folder.</summary>
internal sealed class HookChart : IDisposable
{
    private const string Commit = "20a2d407";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("peili-chart-");

    private HookChart()
    {
    }

    public string Folder => _folder.FullName;

    /// <summary>Extracts the chart from the history. Skips the test if the checkout lacks that commit.</summary>
    public static async Task<HookChart> ExtractAsync()
    {
        var lookup = await RunInCheckoutAsync($"git cat-file -e {Commit}");
        Assert.SkipWhen(lookup.ExitCode != 0, $"commit {Commit} is not in this clone: clone with the whole history");

        var chart = new HookChart();
        var extraction = await RunInCheckoutAsync($"git archive {Commit}:config/chart | tar -x -C \"$1\"", chart.Folder);
        extraction.OutputOrThrow("git archive");
        return chart;
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static Task<CommandResult> RunInCheckoutAsync(string script, params string[] arguments) => Command.RunAsync(
        "sh", ["-c", $"cd \"$0\" && {script}", Checkout.PathOf(), .. arguments], "", TestContext.Current.CancellationToken);
}
