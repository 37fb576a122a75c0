namespace Peili.Containerd;

/// <summary>The loop of a thread that watches containerd's files.</summary>
internal static class WatchThread
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Takes turns until one returns false. An exception goes to <paramref name="failed"/>, if given, and costs a pause.</summary>
    public static void Repeat(Func<bool> turn, Action<Exception>? failed)
    {
        var goesOn = true;
        while (goesOn)
        {
            try
            {
                goesOn = turn();
            }
            catch (Exception exception) when (failed is not null)
            {
                failed(exception);
                Thread.Sleep(s_pause);
            }
        }
    }
}
