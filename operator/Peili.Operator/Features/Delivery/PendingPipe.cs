using Peili.Delivery.Images;
using Peili.Delivery.Pipes;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Features.Delivery;

/// <summary>A pipe that opens in the background. Disposing ends the attempt, or closes the pipe.</summary>
internal sealed class PendingPipe : IAsyncDisposable
{
    private readonly CancellationTokenSource _abandoned;

    public PendingPipe(ApiClient client, PipeTarget target, CancellationToken cancellationToken)
    {
        _abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Opened = ContainerdPipe.OpenAsync(client, target, _abandoned.Token);
    }

    public Task<ContainerdPipe> Opened { get; }

    public async ValueTask DisposeAsync()
    {
        await _abandoned.CancelAsync();

        // Whoever needed the pipe has awaited it, and got its failure.
        await ((Task)Opened).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _abandoned.Dispose();
        if (Opened.IsCompletedSuccessfully)
        {
            var pipe = await Opened;
            await pipe.DisposeAsync();
        }
    }
}
