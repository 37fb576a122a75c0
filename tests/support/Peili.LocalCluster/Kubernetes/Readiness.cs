using System.Net;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Waits for a program of Kubernetes that was just started.</summary>
internal static class Readiness
{
    private static readonly Poll s_poll = new(TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(200));

    /// <summary>Repeats a check until it succeeds. A request that fails or times out counts as "not yet".</summary>
    /// <param name="isReady">The check. Its requests need a timeout of their own.</param>
    /// <param name="hasExited">Returns true if the program has ended, so that waiting is useless.</param>
    /// <param name="describeFailure">Returns the message of the exception.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The program has ended, or five minutes have passed.</exception>
    internal static Task WaitAsync(
        Func<CancellationToken, Task<bool>> isReady,
        Func<bool> hasExited,
        Func<string> describeFailure,
        CancellationToken cancellationToken) =>
        s_poll.UntilReadyAsync(() => isReady(cancellationToken), hasExited, describeFailure, cancellationToken);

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
