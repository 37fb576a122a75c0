namespace Peili.LocalCluster.Processes;

/// <summary>
/// Keeps the end of the log of each agent or operator that has ended by itself. The test that fails for it often sees only a refused
/// connection. scripts/test/test-lanes names the file, and the summary shows it if a test of the suite has failed.
/// </summary>
public static class EndedPrograms
{
    private const int MaxLines = 10;
    private const int MaxFrames = 3;

    private static readonly Lock s_writing = new();
    private static readonly string? s_file = Environment.GetEnvironmentVariable("PEILI_TEST_ENDED");

    /// <summary>All that this process has reported.</summary>
    public static OutputTail Reported { get; } = new();

    /// <summary>Returns the last lines of a log, up to a fatal one. Stack traces are cut short, so that their exception stays.</summary>
    public static IEnumerable<string> EndOf(IEnumerable<string> log)
    {
        var kept = new List<string>();
        var frames = 0;
        foreach (var line in log.Where(line => line.Length > 0 && !line.Contains("--- End of ", StringComparison.Ordinal)))
        {
            frames = line.StartsWith("   at ", StringComparison.Ordinal) ? frames + 1 : 0;
            if (frames <= MaxFrames)
            {
                kept.Add(line);
            }

            // The shutdown that follows logs a line for each hosts file.
            if (line.Contains(" level=fatal ", StringComparison.Ordinal))
            {
                break;
            }
        }

        return kept.TakeLast(MaxLines);
    }

    /// <summary>Adds a program. The title says which one, and how it ended.</summary>
    public static void Report(string title, IEnumerable<string> log)
    {
        List<string> lines = [title, .. EndOf(log).Select(line => $"  {line}")];
        lock (s_writing)
        {
            lines.ForEach(Reported.Add);
            if (!string.IsNullOrEmpty(s_file))
            {
                File.AppendAllLines(s_file, lines);
            }
        }
    }
}
