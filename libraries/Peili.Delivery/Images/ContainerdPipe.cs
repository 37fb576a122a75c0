using Grpc.Core;
using Grpc.Net.Client;
using Peili.Delivery.Pipes;
using Peili.Kubernetes.Rest;

namespace Peili.Delivery.Images;

/// <summary>gRPC to the containerd of a node, through a pipe pod that lives as long as this object.</summary>
internal sealed class ContainerdPipe : IAsyncDisposable
{
    private const int MaxMessageSize = 16 * 1024 * 1024;
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromMinutes(1);

    private readonly PipePod _pod;
    private readonly GrpcChannel _channel;

    private ContainerdPipe(PipePod pod, string node)
    {
        _pod = pod;
        Node = node;
        _channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxMessageSize,
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                ActivityHeadersPropagator = null,
                ConnectCallback = async (_, cancellationToken) => await pod.ConnectAsync(cancellationToken),
            },
        });
    }

    public string Node { get; }

    public ChannelBase Channel => _channel;

    /// <exception cref="DeliveryException">The pod does not start.</exception>
    public static async Task<ContainerdPipe> OpenAsync(ApiClient client, PipeTarget target, CancellationToken cancellationToken) =>
        new(await PipePod.StartAsync(client, target, cancellationToken), target.Node.Name);

    /// <summary>The options of a call in kubelet's namespace of containerd.</summary>
    public static CallOptions Options(CancellationToken cancellationToken) =>
        new(new Metadata { { "containerd-namespace", "k8s.io" } }, DateTime.UtcNow + s_callTimeout, cancellationToken);

    /// <summary>Runs calls, and reports their failure with the node's name.</summary>
    /// <exception cref="DeliveryException">containerd or the way to it failed.</exception>
    public async Task<T> RunAsync<T>(string action, Func<Task<T>> calls, CancellationToken cancellationToken)
    {
        try
        {
            return await calls();
        }
        catch (RpcException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var rejection = exception.Status.DebugException?.InnerException as ApiException;
            var reason = exception.StatusCode == StatusCode.DeadlineExceeded ? "containerd does not respond" : exception.Status.Detail;
            throw new DeliveryException($"cannot {action} on {Node}: {rejection?.Message ?? reason}", exception);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _pod.DisposeAsync();
    }
}
