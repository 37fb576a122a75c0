namespace Peili.Operator.Common;

/// <summary>Runs the parts of one whole.</summary>
internal static class Together
{
    /// <summary>
    /// Runs them until all have ended. When one fails the others are ended, and its failure is the whole's: half an operator that still leads would keep another one from doing the work.
    /// </summary>
    public static async Task RunAsync(CancellationToken cancellationToken, params IReadOnlyList<Func<CancellationToken, Task>> parts)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] running = [.. parts.Select(part => part(ending.Token))];
        await foreach (var ended in Task.WhenEach(running))
        {
            if (ended.IsFaulted)
            {
                await ending.CancelAsync();
            }
        }

        await Task.WhenAll(running);
    }
}
