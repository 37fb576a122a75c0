using System.Net;
using System.Net.Sockets;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Sends requests on pooled connections, as long as these lead where a new one would. containerd connects anew for each pull, so it
/// neither talks to a former server nor waits on a dead connection. Thread-safe.
/// </summary>
internal sealed class RegistryTransport(Func<ConnectionPool> createPool, NodeResolver resolver, IWebProxy? proxy, TimeProvider time)
    : HttpMessageHandler
{
    /// <summary>The time in which a live connection has its request acknowledged, also after one lost packet.</summary>
    private static readonly TimeSpan s_acknowledgementTime = TimeSpan.FromSeconds(1.5);

    private readonly Lock _lock = new();
    private volatile ConnectionPool _pool = createPool();

    /// <summary>The pool before the current one. It stays until the next replacement, because requests may still use it.</summary>
    private ConnectionPool? _retired;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var pool = await ChoosePoolAsync(request.RequestUri!, cancellationToken);
        if (!pool.HasConnections)
        {
            return await pool.SendAsync(request, cancellationToken);
        }

        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = pool.SendAsync(request, attempt.Token);
        Task waiting = sending.WaitAsync(s_acknowledgementTime, time, cancellationToken);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!sending.IsCompleted && pool.HasDeadConnection)
        {
            await attempt.CancelAsync();
        }

        try
        {
            return await sending;
        }
        catch (OperationCanceledException) when (attempt.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return await Replace(pool).SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException exception)
            when (request.Content is not null && exception.HttpRequestError == HttpRequestError.ResponseEnded)
        {
            // The server has closed an idle connection. .NET repeats only requests without a body.
            return await Replace(pool).SendAsync(request, cancellationToken);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            lock (_lock)
            {
                _retired?.Dispose();
                _pool.Dispose();
            }
        }

        base.Dispose(disposing);
    }

    private async Task<ConnectionPool> ChoosePoolAsync(Uri url, CancellationToken cancellationToken)
    {
        var host = (proxy?.GetProxy(url) ?? url).IdnHost;
        try
        {
            var addresses = await resolver.ResolveAsync(host, cancellationToken);
            var pool = _pool;
            return pool.HasFormerAddress(host, addresses) ? Replace(pool) : pool;
        }
        catch (SocketException exception)
        {
            throw new HttpRequestException(HttpRequestError.NameResolutionError, $"{exception.Message} ({host})", exception);
        }
    }

    private ConnectionPool Replace(ConnectionPool outdated)
    {
        lock (_lock)
        {
            if (_pool == outdated)
            {
                _retired?.Dispose();
                _retired = outdated;
                _pool = createPool();
            }

            return _pool;
        }
    }
}
