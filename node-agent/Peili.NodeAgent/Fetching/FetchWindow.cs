using Peili.NodeAgent.Peers;

namespace Peili.NodeAgent.Fetching;

/// <summary>
/// The part of a blob that several nodes send at the same time: stretches of it, each from one of them, in one piece of memory that moves along as it is read, in
/// order. What one of them does not finish goes to whoever is free next. One reads, many fill.
/// </summary>
/// <param name="start">Offset in the blob where it begins.</param>
/// <param name="end">Offset after the last byte wanted.</param>
/// <param name="memory">Where the bytes are kept until they are read.</param>
internal sealed class FetchWindow(long start, long end, byte[] memory)
{
    private readonly Lock _lock = new();

    // In order and without gaps, from the reader's to the last one given out.
    private readonly List<Stretch> _stretches = [];
    private TaskCompletionSource? _room;
    private TaskCompletionSource? _readable;
    private long _read = start;
    private long _next = start;
    private long _end = end;
    private int _wanted;
    private int _needed;

    /// <summary>Whether all bytes that will ever be there were read.</summary>
    public bool IsOver
    {
        get
        {
            lock (_lock)
            {
                return _read == _end;
            }
        }
    }

    /// <summary>What the reader waits for; null while it does not wait.</summary>
    public Stretch? Awaited
    {
        get
        {
            lock (_lock)
            {
                return _readable is { Task.IsCompleted: false } && _stretches.Count > 0 ? _stretches[0] : null;
            }
        }
    }

    /// <summary>A stretch to fill; null when there is none, and <paramref name="room"/> completes when it is worth asking again.</summary>
    /// <param name="sender">Who will send it.</param>
    /// <param name="length">How long it is meant to be.</param>
    /// <param name="room">What to wait for.</param>
    public Stretch? Take(Peer sender, int length, out Task room)
    {
        lock (_lock)
        {
            room = Task.CompletedTask;
            var at = _stretches.FindIndex(static stretch => !stretch.IsOpen && stretch.Filled < stretch.End);
            if (at >= 0)
            {
                var left = _stretches[at];
                var rest = new Stretch(left.Filled, left.End, sender) { IsTakenOver = left.Sender != sender };
                left.End = left.Filled;
                _stretches.Insert(at + 1, rest);
                RemoveRead();
                WakeReader();
                return rest;
            }

            length = (int)Math.Min(length, _end - _next);
            if (length > 0 && _next + length <= _read + memory.Length)
            {
                var stretch = new Stretch(_next, _next + length, sender);
                _next += length;
                _stretches.Add(stretch);
                return stretch;
            }

            _needed = _room is null ? length : Math.Min(length, _needed);
            room = (_room ??= NewSignal()).Task;
            return null;
        }
    }

    /// <summary>Where the next bytes of a stretch go.</summary>
    public Memory<byte> MemoryOf(Stretch stretch)
    {
        var at = (int)(stretch.Filled % memory.Length);
        return memory.AsMemory(at, (int)Math.Min(stretch.End - stretch.Filled, memory.Length - at));
    }

    /// <summary>So many bytes more are there.</summary>
    public void Fill(Stretch stretch, int count)
    {
        lock (_lock)
        {
            stretch.Filled += count;
            stretch.IsOpen = stretch.Filled < stretch.End;
            WakeReader();
        }
    }

    /// <summary>Whoever filled it goes on no more, and does not touch its memory either.</summary>
    public void Leave(Stretch stretch)
    {
        lock (_lock)
        {
            stretch.IsOpen = false;
            WakeFillers();
        }
    }

    /// <summary>Nothing more is given out: the last stretch that was ends it.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _end = _next;
            WakeReader();
            WakeFillers();
        }
    }

    /// <summary>Nobody fills it any more: it ends with the first byte that is missing.</summary>
    public void Abandon()
    {
        lock (_lock)
        {
            var at = _stretches.FindIndex(static stretch => stretch.Filled < stretch.End);
            if (at >= 0)
            {
                _stretches[at].End = _stretches[at].Filled;
                _stretches.RemoveRange(at + 1, _stretches.Count - at - 1);
            }

            _next = _end = _stretches.Count > 0 ? _stretches[^1].End : _read;
            RemoveRead();
            WakeReader();
        }
    }

    /// <summary>Completes when so many bytes can be read, or all there are of a stretch; or when no more will come.</summary>
    public Task ReadableAsync(int wanted)
    {
        lock (_lock)
        {
            _wanted = wanted;
            if (IsReadable())
            {
                return Task.CompletedTask;
            }

            _readable = NewSignal();
            return _readable.Task;
        }
    }

    /// <summary>Reads what is there of one stretch.</summary>
    /// <param name="buffer">Where to.</param>
    /// <param name="sender">Who sent it.</param>
    public int Read(Span<byte> buffer, out Peer sender)
    {
        int at;
        int count;
        lock (_lock)
        {
            _readable = null;
            if (_stretches.Count == 0)
            {
                sender = default;
                return 0;
            }

            sender = _stretches[0].Sender;
            at = (int)(_read % memory.Length);
            count = (int)Math.Min(Math.Min(_stretches[0].Filled - _read, buffer.Length), memory.Length - at);
        }

        // Nobody but the reader moves the window, so these bytes stay where they are.
        memory.AsSpan(at, count).CopyTo(buffer);
        lock (_lock)
        {
            _read += count;
            RemoveRead();
            if (_needed > 0 && _next + _needed <= _read + memory.Length)
            {
                WakeFillers();
            }
        }

        return count;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool IsReadable() =>
        _read == _end || (_stretches.Count > 0 && _stretches[0] is var first && (first.Filled - _read >= _wanted || (first.Filled == first.End && first.Filled > _read)));

    private void RemoveRead()
    {
        while (_stretches.Count > 0 && _stretches[0].End == _read)
        {
            _stretches.RemoveAt(0);
        }
    }

    private void WakeReader()
    {
        if (_readable is not null && IsReadable())
        {
            _readable.TrySetResult();
        }
    }

    private void WakeFillers()
    {
        _room?.TrySetResult();
        _room = null;
    }
}
