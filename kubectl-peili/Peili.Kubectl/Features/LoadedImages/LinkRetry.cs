using Peili.Kubectl.Common.Agents;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Repeats a step whose connection breaks, for as long as the step makes progress.</summary>
/// <param name="timeout">Returns how long failures may go on without progress.</param>
/// <param name="onBroken">Called with the first failure after each progress.</param>
/// <param name="time">The clock.</param>
internal sealed class LinkRetry(Func<TimeSpan> timeout, Action<string> onBroken, TimeProvider time)
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(5);

    private long _firstFailureAt;

    /// <summary>The failures since the last progress.</summary>
    public int Failures { get; private set; }

    public void RecordProgress() => Failures = 0;

    /// <exception cref="LinkLostException">The time is up.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> step, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await step();
            }
            catch (Exception failure) when (IsTransient(failure))
            {
                cancellationToken.ThrowIfCancellationRequested();
                RecordFailure(failure);
            }

            var pause = s_firstPause * Math.Pow(2, Math.Min(Failures - 1, 8));
            await Task.Delay(pause < s_maxPause ? pause : s_maxPause, time, cancellationToken);
        }
    }

    /// <summary>A handshake that is cut has no status, and does not count as transient for other callers.</summary>
    private static bool IsTransient(Exception failure) =>
        failure is AgentException { IsTransient: true } or ApiException { IsTransient: true } or ApiException { StatusCode: null };

    private void RecordFailure(Exception failure)
    {
        Failures++;
        if (Failures == 1)
        {
            _firstFailureAt = time.GetTimestamp();
            onBroken(failure.Message);
        }
        else if (time.GetElapsedTime(_firstFailureAt) >= timeout())
        {
            throw new LinkLostException(
                $"no progress for {timeout().TotalSeconds:0} s: {failure.Message}. Run the command again to continue", failure);
        }
    }
}
