using System.Diagnostics;
using System.Net;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Waits for a program of Kubernetes that was just started.</summary>
internal static class Readiness
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Repeats a check until it succeeds. A request that fails or times out counts as "not yet".</summary>
    /// <param name="isReady">The check. Its requests need a timeout of their own.</param>
    /// <param name="hasExited">Returns true if the program has ended, so that waiting is useless.</param>
    /// <param name="describeFailure">Returns the message of the exception.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The program has ended, or five minutes have passed.</exception>
    internal static async Task WaitAsync(
        Func<CancellationToken, Task<bool>> isReady,
        Func<bool> hasExited,
        Func<string> describeFailure,
        CancellationToken cancellationToken)
    {
        for (var start = Stopwatch.GetTimestamp(); ; await Task.Delay(s_pause, cancellationToken))
        {
            Exception? failure = null;
            try
            {
                if (await isReady(cancellationToken))
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or { InnerException: TimeoutException })
            {
                failure = exception;
            }

            if (Stopwatch.GetElapsedTime(start) > s_timeout || hasExited())
            {
                throw new InvalidOperationException(describeFailure(), failure);
            }
        }
    }

    /// <summary>Waits until an API server, the base address of <paramref name="client"/>, is ready.</summary>
    /// <exception cref="InvalidOperationException">The server has ended, or five minutes have passed.</exception>
    internal static Task WaitForApiServerAsync(
        HttpClient client, Func<bool> hasExited, Func<string> readLogs, CancellationToken cancellationToken) =>
        WaitAsync(
            token => RespondsAsync(client, new Uri("/readyz", UriKind.Relative), token),
            hasExited,
            () => $"kube-apiserver did not become ready:\n{readLogs()}",
            cancellationToken);

    /// <summary>Returns true if a GET request gets the status 200.</summary>
    internal static async Task<bool> RespondsAsync(HttpClient client, Uri uri, CancellationToken cancellationToken)
    {
        using var response = await client.GetAsync(uri, cancellationToken);
        return response.StatusCode == HttpStatusCode.OK;
    }
}
