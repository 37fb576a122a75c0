namespace Peili.Containerd;

/// <summary>The loop of a thread that watches containerd's files.</summary>
internal static class WatchThread
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Takes turns until one returns false. An exception goes to <paramref name="failed"/>, if given, and costs a pause. The next good
    /// turn passes null.
    /// </summary>
    public static void Repeat(Func<bool> turn, Action<Exception?>? failed)
    {
        var goesOn = true;
        var isFailing = false;
        while (goesOn)
        {
            try
            {
                goesOn = turn();
                if (isFailing)
                {
                    isFailing = false;
                    failed?.Invoke(null);
                }
            }
            catch (Exception exception) when (failed is not null)
            {
                isFailing = true;
                failed(exception);
                Thread.Sleep(s_pause);
            }
        }
    }
}
