namespace Peili.Fetching.Tests.Simulation;

/// <summary>How a node got an image.</summary>
/// <param name="Duration">The time until it had the image, with kubelet's pauses between attempts.</param>
/// <param name="Errors">The error of each attempt that failed.</param>
internal sealed record PullResult(TimeSpan Duration, IReadOnlyList<string> Errors)
{
    public double Seconds => Duration.TotalSeconds;
}
