using System.Buffers;
using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Security;

/// <summary>The encrypted bytes of a connection, on their way from and to the socket. OpenSSL reads and writes them here. It has no lock of its own.</summary>
internal sealed unsafe class Wire
{
    private static readonly nint s_method = CreateMethod();

    private GCHandle _self;
    private byte[]? _received;
    private int _start;
    private int _end;
    private byte[]? _sent;
    private int _length;

    /// <summary>How many bytes are to be sent.</summary>
    public int Unsent => _length;

    /// <summary>Makes the end that OpenSSL sees; the session that it is given to owns it.</summary>
    public nint Open()
    {
        _self = GCHandle.Alloc(this);
        var wire = OpenSsl.Made(OpenSsl.NewWire(s_method));
        OpenSsl.SetData(wire, GCHandle.ToIntPtr(_self));
        OpenSsl.SetReady(wire, 1);
        return wire;
    }

    /// <summary>Gives OpenSSL what has arrived, in a rented array.</summary>
    public void Put(byte[] received, int length) => (_received, _start, _end) = (received, 0, length);

    /// <summary>Makes room for so many bytes that are to be sent.</summary>
    public void Expect(int length)
    {
        if (_sent is null || _sent.Length - _length < length)
        {
            var wider = ArrayPool<byte>.Shared.Rent(_length + length);
            _sent.AsSpan(0, _length).CopyTo(wider);
            Return(ref _sent);
            _sent = wider;
        }
    }

    /// <summary>Takes what is to be sent, in a rented array; null when there is nothing.</summary>
    public byte[]? Take(out int length)
    {
        var sent = _sent;
        (_sent, length, _length) = (null, _length, 0);
        return sent;
    }

    /// <summary>Called when OpenSSL is done with it.</summary>
    public void Close()
    {
        _self.Free();
        Return(ref _received);
        Return(ref _sent);
    }

    private static void Return(ref byte[]? rented)
    {
        if (rented is not null)
        {
            ArrayPool<byte>.Shared.Return(rented);
            rented = null;
        }
    }

    private static nint CreateMethod()
    {
        var method = OpenSsl.Made(OpenSsl.NewMethod(OpenSsl.SourceAndSink, "peili"));
        _ = OpenSsl.SetRead(method, &Read);
        _ = OpenSsl.SetWrite(method, &Write);
        _ = OpenSsl.SetControl(method, &Control);
        return method;
    }

    private static Wire Of(nint wire) => (Wire)GCHandle.FromIntPtr(OpenSsl.DataOf(wire)).Target!;

    [UnmanagedCallersOnly]
    private static int Read(nint end, byte* buffer, int length)
    {
        OpenSsl.ClearFlags(end, OpenSsl.ReadAgain);
        var wire = Of(end);
        if (wire._received is null)
        {
            OpenSsl.SetFlags(end, OpenSsl.ReadAgain);
            return -1;
        }

        var count = Math.Min(length, wire._end - wire._start);
        wire._received.AsSpan(wire._start, count).CopyTo(new Span<byte>(buffer, count));
        wire._start += count;
        if (wire._start == wire._end)
        {
            Return(ref wire._received);
        }

        return count;
    }

    [UnmanagedCallersOnly]
    private static int Write(nint end, byte* buffer, int length)
    {
        var wire = Of(end);
        wire.Expect(length);
        new ReadOnlySpan<byte>(buffer, length).CopyTo(wire._sent.AsSpan(wire._length));
        wire._length += length;
        return length;
    }

    [UnmanagedCallersOnly]
    private static nint Control(nint end, int command, nint number, nint pointer) => command == OpenSsl.Flush ? 1 : 0;
}
