using System.Globalization;
using System.Text.Json;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Worst;
using Peili.Reporting;
using Spectre.Console;

namespace Peili.Bench.Worst;

/// <summary>
/// Tries to prove wrong that no pull is worse for having an agent: one pull with and one without, for each of a table of faults. Exit
/// status 0: all are within their limits;
/// 1: one is not, or it could not measure; 64: it was told nonsense.
/// </summary>
internal static class WorstCommand
{
    private const int FaultsOnPage = 8;
    private const int Failure = 1;
    private const int Usage = 64;

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments)
    {
        var pieces = arguments.Contains("--pieces");
        var only = arguments.SkipWhile(argument => argument != "--only").Skip(1).FirstOrDefault();
        if (Parse([.. arguments.TakeWhile(argument => argument != "--only").Where(argument => argument != "--pieces")]) is not { } release)
        {
            return Refuse("usage: worst [--containerd 1.6|1.7|2.1] [--pieces] [--only TEXT[|TEXT...]]", Usage);
        }

        if (Cluster.WhyNot(release) is { } reason)
        {
            return Refuse(reason, Failure);
        }

        using var interruption = new Interruption();
        try
        {
            return await RunAsync(release, pieces, only ?? "", new Screen(), interruption.Token);
        }
        catch (Exception) when (interruption.Token.IsCancellationRequested)
        {
            return Refuse("interrupted", Interruption.ExitStatus);
        }
        catch (Exception exception) when (exception is InvalidOperationException or IOException or TimeoutException or JsonException or HttpRequestException)
        {
            return Refuse(exception.Message, Failure);
        }
    }

    private static ContainerdRelease? Parse(IReadOnlyList<string> arguments) => arguments switch
    {
        [] or ["--containerd", "1.6"] => ContainerdRelease.V1_6,
        ["--containerd", "1.7"] => ContainerdRelease.V1_7,
        ["--containerd", "2.1"] => ContainerdRelease.V2_1,
        _ => null,
    };

    private static async Task<int> RunAsync(
        ContainerdRelease release, bool pieces, string only, Screen screen, CancellationToken cancellationToken)
    {
        var name = release.ToString()[1..].Replace('_', '.') + (pieces ? ", in pieces" : "");
        screen.Step($"starting three nodes with containerd {name}; upstream of {WorstCluster.UpstreamBits / 1_000_000} Mbit/s, images of 2 x 20 MB");
        await using var cluster = await WorstCluster.StartAsync(release, pieces, cancellationToken);
        List<WorstResult> results = [];
        foreach (var fault in WorstFaults.All.Where(fault => only.Split('|').Any(part => fault.Name.Contains(part, StringComparison.OrdinalIgnoreCase))))
        {
            var result = await cluster.RunAsync(fault, cancellationToken);
            if (result.Excess > 0)
            {
                screen.Step($"{fault.Name}: {Format(result.Excess, "s")} over its limit. The agent wrote:");
                screen.Line(cluster.Log);
            }

            results.Add(result);
            screen.Step(string.Create(CultureInfo.InvariantCulture, $"{fault.Name}: {result.With.TotalSeconds:0.0} s, without an agent {result.Without.TotalSeconds:0.0} s"));
        }

        Show(screen, name, [.. results.OrderByDescending(result => result.Excess)]);
        PerformancePage.Table = new PageTable("fault", "without Peili", "with Peili");
        foreach (var result in results.OrderByDescending(result => result.With - result.Without).Take(FaultsOnPage))
        {
            var without = PageTable.Seconds(result.Without.TotalSeconds);
            PerformancePage.Table.Add(result.Fault.Name, without, PageTable.Seconds(result.With.TotalSeconds));
        }

        var key = $"worst.containerd{release.ToString()[1..].Replace('_', '.')}{(pieces ? ".pieces" : "")}";
        return FigureTable.Report(
            screen,
            [new Figure($"{key}.excess_s", "the worst pull's time beyond 1.2 x one without an agent and 2 s", results.Max(result => result.Excess), "s", Target.AtMost(0))]);
    }

    private static void Show(Screen screen, string name, IReadOnlyList<WorstResult> results)
    {
        var table = screen.NewTable($"containerd {name}", ">with an agent", ">without", ">ratio", ">difference", "within 1.2 x and 2 s");
        foreach (var result in results)
        {
            table.AddRow(
                result.Fault.Name,
                Format(result.With.TotalSeconds, "s"),
                Format(result.Without.TotalSeconds, "s"),
                Format(result.Ratio, "x"),
                Format(result.Difference.TotalSeconds, "s"),
                result.Excess <= 0 ? result.Fault.Allowed > TimeSpan.FromSeconds(2) ? $"yes, and {result.Fault.Allowed.TotalSeconds:0} s" : "yes" : "[red bold]NO[/]");
        }

        screen.Show(table);
    }

    private static string Format(double value, string unit) => string.Create(CultureInfo.InvariantCulture, $"{value:0.0} {unit}");

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"bench: {message}");
        return status;
    }
}
