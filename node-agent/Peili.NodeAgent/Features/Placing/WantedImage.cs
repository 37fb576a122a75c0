namespace Peili.NodeAgent.Features.Placing;

/// <summary>An image of an <see cref="ImageList{TImage}"/>. These members may be used only during the list's turn.</summary>
internal abstract class WantedImage(Backoff retry)
{
    public Backoff Retry => retry;

    /// <summary>The attempt whose result is not recorded yet; null if there is none.</summary>
    public Attempt? Attempt { get; set; }

    /// <summary>The timestamp of the last attempt that succeeded; null if none has.</summary>
    public long? PlacedAt { get; set; }

    /// <summary>Cancels the attempt, if it still runs, and waits for its end. The reconciler records no result for it.</summary>
    public async Task EndAttemptAsync()
    {
        if (Attempt is not { } attempt)
        {
            return;
        }

        Attempt = null;
        using var cancellation = attempt.Cancellation;
        await cancellation.CancelAsync();
        await attempt.Failure;
    }
}
