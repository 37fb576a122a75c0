using Peili.LocalCluster;

namespace Peili.Demo.K3s;

/// <summary>Waits for a state of the cluster.</summary>
internal static class ClusterState
{
    /// <summary>The time limit of each wait.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>Repeats a read until its result is accepted, and returns that result. A failed command is retried too.</summary>
    /// <exception cref="TimeoutException">The deadline passed; the message has the last result.</exception>
    internal static async Task<string> UntilAsync(
        string what, Func<Task<string>> readAsync, Func<string, bool> accept, CancellationToken cancellationToken)
    {
        var last = "";
        await new Poll(Deadline, TimeSpan.FromSeconds(1)).UntilAsync(IsAcceptedAsync, () => $"{what}: {last}", cancellationToken);
        return last;

        async Task<bool> IsAcceptedAsync()
        {
            try
            {
                last = await readAsync();
                return accept(last);
            }
            catch (InvalidOperationException exception)
            {
                last = exception.Message;
                return false;
            }
        }
    }
}
