using System.Diagnostics;

namespace Peili.Demo.K3s;

/// <summary>Waits for a state of the cluster.</summary>
internal static class Poll
{
    /// <summary>The time limit of each wait.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>Repeats a read until its result is accepted, and returns that result. A failed command is retried too.</summary>
    /// <exception cref="TimeoutException">The deadline passed; the message has the last result.</exception>
    internal static async Task<string> UntilAsync(
        string what, Func<Task<string>> readAsync, Func<string, bool> accept, CancellationToken cancellationToken)
    {
        for (var start = Stopwatch.GetTimestamp(); ; await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken))
        {
            string last;
            try
            {
                last = await readAsync();
                if (accept(last))
                {
                    return last;
                }
            }
            catch (InvalidOperationException exception)
            {
                last = exception.Message;
            }

            if (Stopwatch.GetElapsedTime(start) > Deadline)
            {
                throw new TimeoutException($"timed out waiting until {what}: {last}");
            }
        }
    }
}
