using System.Net.Sockets;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Peili.Containerd.Calls;

/// <summary>
/// gRPC to a unix socket, directly or through a pipe. The connection is made by the first call that needs it, and again after it broke.
/// </summary>
public sealed class SocketChannel : IDisposable
{
    private const int MaxReceiveMessageSize = 16 * 1024 * 1024;
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(5);

    private readonly GrpcChannel _channel;

    /// <param name="path">The socket's absolute path.</param>
    /// <exception cref="ArgumentException">It cannot be that of a socket; the message names it.</exception>
    public SocketChannel(string path)
        : this(ConnectorOf(path), s_connectTimeout)
    {
    }

    /// <param name="connect">Opens a stream that leads to the socket.</param>
    /// <param name="connectTimeout">The maximum duration of that.</param>
    public SocketChannel(Func<CancellationToken, Task<Stream>> connect, TimeSpan connectTimeout)
    {
        _channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxReceiveMessageSize,
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
                PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
                ConnectTimeout = connectTimeout,
                ConnectCallback = async (_, cancellation) => await connect(cancellation),
            },
        });
        Calls = _channel.Intercept(new CallFailures());
    }

    /// <summary>What the generated clients are made with.</summary>
    public CallInvoker Calls { get; }

    /// <summary>Options of a call that is bounded in time.</summary>
    public static CallOptions Within(TimeSpan timeout, CancellationToken cancellationToken, Metadata? headers = null) => new(headers, DateTime.UtcNow + timeout, cancellationToken);

    /// <summary>Closes the connection; calls under way end as cancelled.</summary>
    public void Dispose() => _channel.Dispose();

    private static Func<CancellationToken, Task<Stream>> ConnectorOf(string path)
    {
        var endPoint = EndPoint(path);
        return cancellation => ConnectAsync(path, endPoint, cancellation);
    }

    private static UnixDomainSocketEndPoint EndPoint(string path)
    {
        try
        {
            return Path.IsPathRooted(path) && !path.Contains('\0', StringComparison.Ordinal)
                ? new UnixDomainSocketEndPoint(path)
                : throw new ArgumentException($"'{path}' does not name a socket by its absolute path.", nameof(path));
        }
        catch (ArgumentOutOfRangeException tooLong)
        {
            throw new ArgumentException($"'{path}' is longer than a socket's path may be (108 bytes).", nameof(path), tooLong);
        }
    }

    private static async Task<Stream> ConnectAsync(string path, UnixDomainSocketEndPoint endPoint, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(endPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception exception)
        {
            socket.Dispose();

            // Otherwise it is said that an address cannot be assigned.
            throw exception is SocketException { SocketErrorCode: SocketError.AddressNotAvailable } ? new FileNotFoundException($"{path} is not there") : exception;
        }
    }
}
