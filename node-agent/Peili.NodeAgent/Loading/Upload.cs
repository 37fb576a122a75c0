using Peili.NodeAgent.LoadedImages;
using Peili.NodeAgent.Placing;

namespace Peili.NodeAgent.Loading;

/// <summary>An upload that the operator has permitted.</summary>
internal sealed class Upload(LoadedImage image, PinHold hold) : IDisposable
{
    private readonly CancellationTokenSource _withdrawn = new();
    private readonly SemaphoreSlim _turn = new(1);

    public LoadedImage Image => image;

    public PinHold Hold => hold;

    /// <summary>The blobs that the agent has asked for. It accepts no others.</summary>
    public IReadOnlyList<Descriptor> Missing { get; set; } = [];

    /// <summary>Runs one request. Requests take turns, so that none can create the lease after <see cref="WithdrawAsync"/>.</summary>
    /// <exception cref="IOException">The upload is withdrawn.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> request, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_withdrawn.Token, cancellationToken);
        try
        {
            await _turn.WaitAsync(either.Token);
            try
            {
                await request(either.Token);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (Exception cancelled) when (_withdrawn.IsCancellationRequested)
        {
            throw new IOException("the upload was withdrawn or replaced by another one", cancelled);
        }
    }

    /// <summary>Ends the running request, and lets no further one begin.</summary>
    public async Task WithdrawAsync(CancellationToken cancellationToken)
    {
        await _withdrawn.CancelAsync();
        await _turn.WaitAsync(cancellationToken);
        _turn.Release();
    }

    public void Dispose()
    {
        _withdrawn.Dispose();
        _turn.Dispose();
    }
}
