namespace Peili.Fetching.Tests.Simulation;

/// <summary>The body of one response. The server writes it, and each write ends when the client has read it.</summary>
internal sealed class Connection(Route route) : Stream
{
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReadOnlyMemory<byte> _unread;
    private bool _hasEnded;
    private long _received;

    /// <summary>Completes when the headers are sent. Fails if the connection is reset before.</summary>
    public Task Started => _started.Task;

    /// <summary>Fires when the client closes the connection, or when it is reset.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>The Content-Length. A body that ends before it is an error.</summary>
    public long ExpectedLength { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Ends the response, complete or not.</summary>
    public void End()
    {
        Flush();
        _hasEnded = true;
        Signal();
    }

    /// <summary>Ends the response as the death of either process does.</summary>
    public void Reset()
    {
        _started.TrySetException(new HttpRequestException("Connection reset by peer"));
        End();
        Close();
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Flush();
        _unread = buffer;
        Signal();
        try
        {
            while (!_unread.IsEmpty && !Closed.IsCancellationRequested)
            {
                await _changed.Task.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            _unread = default;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_received < ExpectedLength)
        {
            if (_hasEnded || Closed.IsCancellationRequested)
            {
                await route.CrossAsync(cancellationToken);
                throw new IOException("The response ended prematurely.");
            }

            if (_unread.IsEmpty)
            {
                await _changed.Task.WaitAsync(cancellationToken);
                continue;
            }

            var count = Math.Min(Math.Min(buffer.Length, _unread.Length), route.BlockSize);
            await route.CarryAsync(count, cancellationToken);
            if (_unread.Length >= count)
            {
                _unread[..count].CopyTo(buffer);
                _unread = _unread[count..];
                _received += count;
                Signal();
                return count;
            }
        }

        return 0;
    }

    public override void Flush() => _started.TrySetResult();

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        Flush();
        return Task.CompletedTask;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        // After a complete body the connection would return to its pool, and the server would notice nothing.
        if (_received < ExpectedLength || !Started.IsCompletedSuccessfully)
        {
            _ = _closed.CancelAsync();
        }

        Signal();
        base.Dispose(disposing);
    }

    private void Signal()
    {
        var changed = _changed;
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
    }
}
