using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>A slow or unstable way from a user to the API server, on this process's loopback. It affects what the user sends.</summary>
public sealed class ApiLink : IAsyncDisposable
{
    private const int BlockSize = 64 * 1024;

    private static readonly TimeSpan s_maxBurst = TimeSpan.FromMilliseconds(20);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _silent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly HashSet<TcpClient> _clients = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly IPEndPoint _server;
    private readonly Task _accepting;
    private TimeSpan _busyUntil;
    private bool _hasReconnected;

    /// <summary>Opens the link, and writes a kubeconfig that uses it.</summary>
    public ApiLink(KubernetesCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var config = File.ReadAllText(cluster.KubeConfig);
        var server = config.Split('\n').Single(line => line.Contains("server: ", StringComparison.Ordinal)).Split("https://")[1].Trim();
        _server = IPEndPoint.Parse(server);
        _listener.Start();
        KubeConfig = $"{cluster.KubeConfig}.{Guid.NewGuid():N}";
        File.WriteAllText(KubeConfig, config.Replace(server, $"{_listener.LocalEndpoint}", StringComparison.Ordinal));
        _accepting = AcceptAsync();
    }

    /// <summary>The file for <c>--kubeconfig</c>.</summary>
    public string KubeConfig { get; }

    /// <summary>The rate of all connections together; null for no limit.</summary>
    public long? BitsPerSecond { get; init; }

    /// <summary>All connections are closed each time that so many more bytes have passed.</summary>
    public long BreaksEvery { get; init; } = long.MaxValue;

    /// <summary>Nothing passes after so many bytes, and no connection is closed.</summary>
    public long FallsSilentAfter { get; init; } = long.MaxValue;

    /// <summary>Completes when the link has fallen silent.</summary>
    public Task Silent => _silent.Task;

    /// <summary>The bytes that users have sent.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Ends the silence. The connections that it has stalled are closed.</summary>
    public void Reconnect()
    {
        lock (_lock)
        {
            _hasReconnected = true;
            foreach (var client in _clients)
            {
                client.Dispose();
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(RelayAsync(await _listener.AcceptTcpClientAsync(_ending.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task RelayAsync(TcpClient client)
    {
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        lock (_lock)
        {
            _clients.Add(client);
        }

        try
        {
            await server.ConnectAsync(_server, _ending.Token);
            var near = client.GetStream();
            var far = server.GetStream();
            await Task.WhenAny(SendAsync(near, far), far.CopyToAsync(near, _ending.Token));
        }
        catch (Exception ended) when (ended is SocketException or InvalidOperationException or OperationCanceledException)
        {
            // The link broke or was closed while this connection began.
        }
        finally
        {
            lock (_lock)
            {
                _clients.Remove(client);
                client.Dispose();
            }
        }
    }

    private async Task SendAsync(Stream from, Stream to)
    {
        var block = new byte[BlockSize];
        while (await from.ReadAsync(block, _ending.Token) is > 0 and var count)
        {
            await Task.Delay(Admit(count), _ending.Token);
            await to.WriteAsync(block.AsMemory(0, count), _ending.Token);
        }
    }

    /// <summary>Counts a block, and returns how long it has to wait.</summary>
    private TimeSpan Admit(int count)
    {
        lock (_lock)
        {
            if (SentBytes >= FallsSilentAfter && !_hasReconnected)
            {
                _silent.TrySetResult();
                return Timeout.InfiniteTimeSpan;
            }

            var breaksBefore = SentBytes / BreaksEvery;
            SentBytes += count;
            if (SentBytes / BreaksEvery > breaksBefore)
            {
                foreach (var client in _clients.ToList())
                {
                    client.Dispose();
                }
            }

            if (BitsPerSecond is not { } rate)
            {
                return TimeSpan.Zero;
            }

            // Timers fire late, so the link may catch up on a little unused time.
            var now = _clock.Elapsed;
            var start = _busyUntil > now - s_maxBurst ? _busyUntil : now - s_maxBurst;
            _busyUntil = start + TimeSpan.FromSeconds(count * 8.0 / rate);
            return _busyUntil > now ? _busyUntil - now : TimeSpan.Zero;
        }
    }
}
