using Peili.LocalCluster;

namespace Peili.TestSupport;

/// <summary>Asserts that something happens sooner or later; the timeout only says when to give up.</summary>
public static class Eventually
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);
    private static readonly Poll s_inMemory = new(s_timeout, TimeSpan.FromMilliseconds(10));
    private static readonly Poll s_remote = new(s_timeout, TimeSpan.FromMilliseconds(250));

    public static Task IsTrueAsync(Func<bool> condition, string what, Func<string>? seen = null) =>
        AssertAsync(s_inMemory, () => Task.FromResult(condition()), what, seen);

    /// <summary>Checks less often, because such a condition asks a server.</summary>
    public static Task IsTrueAsync(Func<Task<bool>> condition, string what, Func<string>? seen = null) =>
        AssertAsync(s_remote, condition, what, seen);

    public static async Task NoLongerThrowsAsync<TException>(Func<Task> action)
        where TException : Exception
    {
        if (!await s_remote.TryUntilAsync(SucceedsAsync, TestContext.Current.CancellationToken))
        {
            await action(); // the last attempt throws the exception to the caller
        }

        async Task<bool> SucceedsAsync()
        {
            try
            {
                await action();
                return true;
            }
            catch (TException)
            {
                return false;
            }
        }
    }

    private static async Task AssertAsync(Poll poll, Func<Task<bool>> condition, string what, Func<string>? seen)
    {
        if (!await poll.TryUntilAsync(condition, TestContext.Current.CancellationToken))
        {
            throw new ShouldAssertException($"not within {s_timeout}: {what}, not {seen?.Invoke()}");
        }
    }
}
