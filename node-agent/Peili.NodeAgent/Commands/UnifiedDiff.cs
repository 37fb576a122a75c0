using DiffPlex;
using DiffPlex.Chunkers;
using DiffPlex.Renderer;

namespace Peili.NodeAgent.Commands;

/// <summary>What changes between two texts, as <c>diff -u</c> writes it and <c>patch</c> reads it.</summary>
internal static class UnifiedDiff
{
    private const string NoNewline = "\n\\ No newline at end of file";

    /// <summary>The difference; empty when there is none.</summary>
    /// <param name="path">The file.</param>
    /// <param name="before">Its text; null when it is made.</param>
    /// <param name="after">Its text afterwards.</param>
    public static string Of(string path, string? before, string after)
    {
        var chunker = new CustomFunctionChunker(SplitLines);
        var changes = Differ.Instance.CreateDiffs(before ?? string.Empty, after, ignoreWhiteSpace: false, ignoreCase: false, chunker);
        var diff = UnidiffRenderer.Instance.Generate(changes, before is null ? "/dev/null" : path, path);

        // DiffPlex starts an empty file at line 1. The format requires line 0.
        return diff.Replace("\n@@ -1,0 ", "\n@@ -0,0 ", StringComparison.Ordinal);
    }

    /// <summary>DiffPlex's own chunker drops carriage returns and ignores a missing last newline, so <c>patch</c> would reject the diff.</summary>
    private static string[] SplitLines(string text)
    {
        var lines = text.Split('\n');
        return lines[^1].Length == 0 ? lines[..^1] : [.. lines[..^1], lines[^1] + NoNewline];
    }
}
