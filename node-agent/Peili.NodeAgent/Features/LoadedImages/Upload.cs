using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>An upload that the operator has permitted.</summary>
internal sealed class Upload(LoadedImage image, PinHold hold) : IDisposable
{
    private readonly CancellationTokenSource _withdrawn = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _transferLock = new();
    private Action? _abortTransfer;

    public LoadedImage Image => image;

    public PinHold Hold => hold;

    public bool IsWithdrawn => _withdrawn.IsCancellationRequested;

    /// <summary>The blobs that the agent has asked for. It accepts no others.</summary>
    public IReadOnlyList<Descriptor> Missing { get; set; } = [];

    /// <summary>True if a transfer has broken off. The blobs are then worth keeping for another attempt.</summary>
    public bool IsInterrupted { get; set; }

    /// <summary>Runs one request. Requests take turns, so that none can create the lease after <see cref="WithdrawAsync"/>.</summary>
    /// <exception cref="IOException">The upload is withdrawn.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> request, CancellationToken cancellationToken)
    {
        // A client has one request at a time. So a transfer that still runs has lost its client, on a link that went silent.
        lock (_transferLock)
        {
            _abortTransfer?.Invoke();
        }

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
        catch (Exception cancelled) when (IsWithdrawn)
        {
            throw new IOException("the upload was withdrawn or replaced by another one", cancelled);
        }
    }

    /// <summary>Stores the body of the running request.</summary>
    /// <param name="store">Reads the body.</param>
    /// <param name="abort">Closes the request's connection.</param>
    public async Task TransferAsync(Func<Task> store, Action abort)
    {
        SetAbort(abort);
        try
        {
            await store();
        }
        catch (InvalidDataException)
        {
            IsInterrupted = false;
            throw;
        }
        catch (Exception failure) when (failure is OperationCanceledException
            or IOException { InnerException: IOException or OperationCanceledException })
        {
            // The body has ended or stalled, or the operator has withdrawn the upload of a silent client.
            // A closed connection makes the client resume, where an error would make it give up.
            IsInterrupted = true;
            abort();
        }
        finally
        {
            SetAbort(null);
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

    private void SetAbort(Action? abort)
    {
        lock (_transferLock)
        {
            _abortTransfer = abort;
        }
    }
}
