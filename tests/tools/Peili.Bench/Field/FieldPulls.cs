namespace Peili.Bench.Field;

/// <summary>The result of pulls that began together.</summary>
/// <param name="Count">The number of pulls.</param>
/// <param name="Errors">The errors of those that failed.</param>
/// <param name="Duration">The time until the last one ended.</param>
/// <param name="UpstreamRatio">The bytes that the registry sent, divided by the size of the images.</param>
/// <param name="CrossedRatio">The bytes between zones, divided by the size of the images.</param>
internal sealed record FieldPulls(int Count, IReadOnlyList<string> Errors, TimeSpan Duration, double UpstreamRatio, double CrossedRatio);
