using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;

namespace Peili.NodeAgent.Security;

/// <summary>One end of a TLS connection, by OpenSSL itself. .NET's stream copies each byte that it receives five times, and each that it sends three times.</summary>
internal sealed unsafe class TlsSession : SafeHandle
{
    /// <summary>The most that TLS encrypts at once, and what it adds: header, type and tag.</summary>
    private const int Record = 16 * 1024;
    private const int Overhead = 5 + 1 + 16;

    /// <summary>Several times what is written at once. OpenSSL answers some messages by itself, and the next write sends the answers.</summary>
    private const int MostUnsent = 1024 * 1024;

    private const int MostIntermediates = 8;

    /// <summary>Whose handshake goes on: OpenSSL asks for its verdict on the same thread.</summary>
    [ThreadStatic]
    private static TlsSession? s_judged;

    private readonly Lock _lock = new();
    private readonly Func<X509Certificate2?, X509Certificate2[], bool> _accepts;
    private readonly Wire _wire = new();
    private Exception? _fault;

    /// <summary>Begins one.</summary>
    /// <param name="context">The credentials.</param>
    /// <param name="isServer">Whether the other end began the connection.</param>
    /// <param name="accepts">Says whether the other end is to be believed, by its certificate, null when it has none, and what it sent with it.</param>
    public TlsSession(TlsContext context, bool isServer, Func<X509Certificate2?, X509Certificate2[], bool> accepts)
        : base(0, ownsHandle: true)
    {
        _accepts = accepts;
        SetHandle(OpenSsl.Made(OpenSsl.NewSession(context)));
        var end = _wire.Open();
        OpenSsl.SetEnds(this, end, end);
        if (isServer)
        {
            OpenSsl.BeServer(this);
        }
        else
        {
            OpenSsl.BeClient(this);
        }
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>Goes on with the handshake. False when the other end has to say something first.</summary>
    /// <param name="failure">Why there will be no connection. What <see cref="Take"/> gives tells the other end.</param>
    public bool ShakeHands(out string? failure)
    {
        lock (_lock)
        {
            s_judged = this;
            OpenSsl.ClearErrors();
            var result = OpenSsl.ShakeHands(this);
            s_judged = null;
            failure = _fault?.Message;
            if (result == 1)
            {
                return true;
            }

            if (OpenSsl.ErrorOf(this, result) != OpenSsl.WantRead)
            {
                failure ??= OpenSsl.Reason();
                if (OpenSsl.IsLast(OpenSsl.NoCertificate))
                {
                    _accepts(null, []);
                }
            }

            return false;
        }
    }

    /// <summary>Reads as much as there is. Zero at the end, and below zero when more has to arrive first.</summary>
    /// <param name="buffer">Where to; with an empty one the result only says whether there is something.</param>
    /// <exception cref="IOException">The connection broke.</exception>
    public int Read(Span<byte> buffer)
    {
        byte one;
        fixed (byte* start = buffer)
        {
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(IsClosed, this);
                OpenSsl.ClearErrors();
                if (buffer.IsEmpty)
                {
                    var there = OpenSsl.Peek(this, &one, 1);
                    return there > 0 ? there : WhyNone(there);
                }

                var count = 0;
                while (count < buffer.Length)
                {
                    var read = OpenSsl.Read(this, start + count, buffer.Length - count);
                    if (read <= 0)
                    {
                        return count > 0 ? count : WhyNone(read);
                    }

                    count += read;
                }

                return count;
            }
        }
    }

    /// <summary>Encrypts <paramref name="bytes"/>, to be taken by <see cref="Take"/>.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(IsClosed, this);
                OpenSsl.ClearErrors();
                _wire.Expect(bytes.Length + (((bytes.Length / Record) + 1) * Overhead));
                if (OpenSsl.Write(this, start, bytes.Length) != bytes.Length)
                {
                    throw new IOException(OpenSsl.Reason());
                }
            }
        }
    }

    /// <summary>Takes what is to be sent to the other end, in a rented array; null when there is nothing.</summary>
    public byte[]? Take(out int length)
    {
        lock (_lock)
        {
            return _wire.Take(out length);
        }
    }

    /// <summary>Puts in what the other end has sent, in a rented array, when nothing of before is left.</summary>
    public void Put(byte[] received, int length)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(IsClosed, this);
            if (_wire.Unsent > MostUnsent)
            {
                throw new IOException("The other end asks for new keys, and reads none.");
            }

            _wire.Put(received, length);
        }
    }

    /// <summary>Called by OpenSSL in the middle of a handshake.</summary>
    [UnmanagedCallersOnly]
    internal static int Judge(nint store, nint _)
    {
        var session = s_judged!;
        try
        {
            // The first is the certificate itself.
            var others = OpenSsl.OthersOf(store);
            var sent = Enumerable.Range(1, Math.Clamp(OpenSsl.CountOf(others) - 1, 0, MostIntermediates)).Select(index => new X509Certificate2(OpenSsl.ItemOf(others, index))).ToArray();
            using var certificate = new X509Certificate2(OpenSsl.CertificateOf(store));
            var isAccepted = session._accepts(certificate, sent);
            Array.ForEach(sent, other => other.Dispose());
            if (isAccepted)
            {
                // .NET builds chains by OpenSSL too, which would take what that leaves for a failure of the handshake.
                OpenSsl.ClearErrors();
                return 1;
            }
        }
        catch (Exception exception)
        {
            // It must not pass through OpenSSL.
            session._fault = exception;
        }

        OpenSsl.SetError(store, OpenSsl.Rejected);
        return 0;
    }

    protected override void Dispose(bool disposing)
    {
        if (!disposing)
        {
            base.Dispose(disposing);
            return;
        }

        // Buffers go back to the pool when nobody uses them any more.
        lock (_lock)
        {
            base.Dispose(disposing);
        }
    }

    protected override bool ReleaseHandle()
    {
        OpenSsl.FreeSession(handle);
        _wire.Close();
        return true;
    }

    /// <summary>What a read without a byte means.</summary>
    private int WhyNone(int result) => OpenSsl.ErrorOf(this, result) switch
    {
        OpenSsl.WantRead => -1,
        OpenSsl.ZeroReturn => 0,
        _ => throw new IOException(OpenSsl.Reason()),
    };
}
