using Peili.Terminal;

namespace Peili.Kubectl.Common;

/// <summary>Writes problems with their remedies.</summary>
internal static class ProblemText
{
    /// <summary>Problems with the same remedy, such as the outages of several registries, share one.</summary>
    public static void Write(TextReport report, IEnumerable<Problem> problems)
    {
        foreach (var group in problems.GroupBy(problem => (Heading: HeadingOf(problem), problem.Next)))
        {
            report.Line(group.Key.Heading);
            foreach (var problem in group)
            {
                report.Instructions(problem.What, 2);
            }

            if (group.Key.Next.Length > 0)
            {
                report.Line("  What to do: ", new Cell(group.Key.Next, Tint.Bold));
            }
        }
    }

    private static Cell HeadingOf(Problem problem) => problem switch
    {
        { IsWaiting: true } => new Cell("waiting", Tint.Yellow),
        { IsWrong: true } => new Cell("wrong", Tint.Red),
        _ => "note",
    };
}
