namespace Peili.Operator.Features.ImageSets;

/// <summary>The last failure of an image on a node.</summary>
/// <param name="Kind">What it says about other nodes.</param>
/// <param name="Reason">The cause in one word.</param>
/// <param name="Message">The error of the registry or the node.</param>
/// <param name="At">When it was last seen.</param>
/// <param name="Attempts">The number of pulls in a row that have ended with a failure.</param>
/// <param name="RetryAt">The earliest time of the next pull.</param>
internal sealed record PullFailure(
    FailureKind Kind, string Reason, string Message, DateTimeOffset At, int Attempts, DateTimeOffset RetryAt);
