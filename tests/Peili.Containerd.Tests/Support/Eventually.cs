using System.Diagnostics;

namespace Peili.Containerd.Tests.Support;

/// <summary>Waits for what comes about sooner or later; the bound only says when to give up.</summary>
internal static class Eventually
{
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(250);

    public static Task IsTrueAsync(Func<bool> condition, string what, Func<string>? seen = null) =>
        WaitAsync(() => Task.FromResult(condition()), s_shortestPause, what, seen);

    /// <summary>Pauses grow with the wait: such a look asks a server, and takes the processor from what is waited for.</summary>
    public static Task IsTrueAsync(Func<Task<bool>> condition, string what, Func<string>? seen = null) =>
        WaitAsync(condition, s_longestPause, what, seen);

    public static async Task NoLongerThrowsAsync<TException>(Func<Task> action)
        where TException : Exception
    {
        for (var start = Stopwatch.GetTimestamp(); ; await PauseAsync(start, s_longestPause))
        {
            try
            {
                await action();
                return;
            }
            catch (TException) when (Stopwatch.GetElapsedTime(start) < s_bound)
            {
                // Not yet.
            }
        }
    }

    private static async Task WaitAsync(Func<Task<bool>> condition, TimeSpan longestPause, string what, Func<string>? seen)
    {
        for (var start = Stopwatch.GetTimestamp(); !await condition(); await PauseAsync(start, longestPause))
        {
            Stopwatch.GetElapsedTime(start).ShouldBeLessThan(s_bound, $"{what}, not {seen?.Invoke()}");
        }
    }

    private static Task PauseAsync(long start, TimeSpan longest) => Task.Delay(
        TimeSpan.FromTicks(Math.Clamp(Stopwatch.GetElapsedTime(start).Ticks / 4, s_shortestPause.Ticks, longest.Ticks)),
        TestContext.Current.CancellationToken);
}
