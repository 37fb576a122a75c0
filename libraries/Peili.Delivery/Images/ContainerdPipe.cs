using Grpc.Core;
using Peili.Containerd;
using Peili.Delivery.Pipes;
using Peili.Kubernetes.Rest;

namespace Peili.Delivery.Images;

/// <summary>The containerd of a node, in kubelet's namespace.</summary>
/// <param name="node">The node's name.</param>
/// <param name="connect">Opens a stream to containerd's socket.</param>
/// <param name="pod">The pod behind <paramref name="connect"/>. It is disposed with this object.</param>
internal sealed class ContainerdPipe(string node, Func<CancellationToken, Task<Stream>> connect, IAsyncDisposable? pod = null)
    : IAsyncDisposable
{
    public string Node => node;

    public ContainerdClient Client { get; } = new(connect, "k8s.io");

    /// <summary>Starts a pipe pod on the node.</summary>
    /// <exception cref="DeliveryException">The pod does not start.</exception>
    public static async Task<ContainerdPipe> OpenAsync(ApiClient client, PipeTarget target, CancellationToken cancellationToken)
    {
        var pod = await PipePod.StartAsync(client, target, cancellationToken);
        return new ContainerdPipe(target.Node.Name, pod.ConnectAsync, pod);
    }

    /// <summary>Awaits a call of <see cref="Client"/>, and reports its failure with the action and the node's name.</summary>
    /// <exception cref="DeliveryException">containerd or the way to it failed.</exception>
    public async Task ExplainAsync(string action, Task call)
    {
        try
        {
            await call;
        }
        catch (IOException failure) when (failure.InnerException is DeliveryException source)
        {
            // A write has failed because its source has.
            throw new DeliveryException(source.Message, failure);
        }
        catch (Exception failure) when (failure is (RpcException or IOException or InvalidDataException) and not DeliveryException)
        {
            throw new DeliveryException($"cannot {action} on {node}: {ReasonOf(failure)}", failure);
        }
    }

    /// <inheritdoc cref="ExplainAsync(string, Task)"/>
    public async Task<T> ExplainAsync<T>(string action, Task<T> call)
    {
        await ExplainAsync(action, (Task)call);
        return await call;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (pod is not null)
        {
            await pod.DisposeAsync();
        }
    }

    private static string ReasonOf(Exception failure)
    {
        var call = failure as RpcException ?? failure.InnerException as RpcException;
        if (call is null || call.StatusCode == StatusCode.Cancelled)
        {
            return failure.Message;
        }

        if (call.Status.DebugException?.InnerException is ApiException rejection)
        {
            return rejection.Message;
        }

        return call.StatusCode == StatusCode.DeadlineExceeded ? "containerd does not respond" : call.Status.Detail;
    }
}
