using System.Globalization;
using Peili.LocalCluster;
using Peili.Reporting;
using Spectre.Console;

namespace Peili.Bench.Results;

/// <summary>The figures as a table, and a plain line for every target that was missed.</summary>
internal static class FigureTable
{
    private const int NoVerdict = 75;

    /// <summary>Shows the figures and adds them to artifacts/bench.json. With PEILI_UPDATE_DOCS=1 the manual gets its table.</summary>
    /// <returns>The exit status: 75 if the machine was too busy, 1 if a target was missed, otherwise 0.</returns>
    public static int Report(Screen screen, IReadOnlyList<Figure> figures)
    {
        if (MachineLoad.FindDisturbance() is { } disturbance)
        {
            Show(screen, [.. figures.Select(figure => figure with { Target = null })]);
            screen.Line($"[yellow bold]NO VERDICT[/]  the machine was too busy: {disturbance}");
            return NoVerdict;
        }

        Show(screen, figures);
        var file = Checkout.PathOf("artifacts", "bench.json");
        FigureFile.Merge(file, figures);
        screen.Line($"written to {file}");
        if (Environment.GetEnvironmentVariable("PEILI_UPDATE_DOCS") == "1")
        {
            var isUpdated = PerformancePage.Update();
            screen.Line(isUpdated ? "written to docs/performance.md" : "docs/performance.md has no table for these arguments");
        }

        return figures.All(IsMet) ? 0 : 1;
    }

    private static void Show(Screen screen, IReadOnlyList<Figure> figures)
    {
        var table = screen.NewTable("key", "what", ">figure", "unit", ">target", "met");
        foreach (var figure in figures)
        {
            table.AddRow(
                figure.Key,
                figure.What,
                Format(figure.Value),
                figure.Unit,
                figure.Target is { } target ? Describe(target) : "",
                figure.Target is null ? "" : IsMet(figure) ? "[green]yes[/]" : "[red bold]NO[/]");
        }

        screen.Show(table);
        foreach (var missed in figures.Where(figure => !IsMet(figure)))
        {
            screen.Line($"[red bold]TARGET MISSED[/]  {missed.Key}: {Format(missed.Value)} {missed.Unit}, should be {Describe(missed.Target!)}");
        }
    }

    private static bool IsMet(Figure figure) => figure.Target?.IsMetBy(figure.Value) ?? true;

    private static string Describe(Target target) => $"{(target.IsLeast ? ">=" : "<=")} {target.Bound.ToString("0.##", CultureInfo.InvariantCulture)}";

    private static string Format(double value) => value.ToString(value < 10 ? "0.00" : "0.0", CultureInfo.InvariantCulture);
}
