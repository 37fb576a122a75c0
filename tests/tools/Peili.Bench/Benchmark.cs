namespace Peili.Bench;

/// <summary>A benchmark that <c>make bench ARGS=NAME</c> runs.</summary>
/// <param name="Name">The first argument of this program.</param>
/// <param name="Summary">The benchmark's line in the list, with examples of its options in parentheses.</param>
/// <param name="RunAsync">Runs the benchmark with the arguments that follow its name, and returns the exit status.</param>
internal sealed record Benchmark(string Name, string Summary, Func<IReadOnlyList<string>, Task<int>> RunAsync)
{
    /// <summary>True if the benchmark runs the operator or the plugin, and not only the agent.</summary>
    public bool UsesKubernetes { get; init; }
}
