namespace Peili.NodeAgent.Features.Placing;

/// <summary>One attempt to put an image on the node.</summary>
/// <param name="Failure">Completes with its failure; with null if it succeeds.</param>
/// <param name="Cancellation">Cancels it.</param>
internal sealed record Attempt(Task<Exception?> Failure, CancellationTokenSource Cancellation);
