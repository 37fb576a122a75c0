using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>
/// Counts the bytes that this node's outgoing TCP connections receive, as <c>ss -ti</c> does (sock_diag(7)). The agent shares its
/// network with containerd, so containerd's downloads are among them. It needs no privilege. For one thread at a time.
/// </summary>
internal sealed partial class OutgoingSockets
{
    private const int HeaderSize = 16;
    private const int MessageSize = 72;
    private const ushort SockDiagByFamily = 20;
    private const ushort InfoAttribute = 2;
    private const int BytesAckedOffset = 120;
    private const int BytesReceivedOffset = 128;

    private Dictionary<ulong, long>? _received;

    /// <summary>Forgets the last reading.</summary>
    public void Reset() => _received = null;

    /// <summary>Returns the bytes received since the last call; 0 at the first, and on a kernel without socket diagnostics.</summary>
    /// <param name="peerPort">The port of the agents, whose connections do not count.</param>
    public long ReadNewBytes(int peerPort)
    {
        var before = _received;
        _received = Read(peerPort);
        return before is null ? 0 : SumGrowth(before, _received);
    }

    private static long SumGrowth(Dictionary<ulong, long> before, Dictionary<ulong, long> after) =>
        after.Sum(socket => Math.Max(0, socket.Value - before.GetValueOrDefault(socket.Key)));

    /// <summary>Returns the received bytes of each connection that mostly receives, by its cookie.</summary>
    private static Dictionary<ulong, long> Read(int peerPort)
    {
        const int netlink = 16, rawAndCloseOnExec = 0x80003, sockDiag = 4, inet = 2, inet6 = 10;
        Dictionary<ulong, long> sockets = [];
        using var handle = new SafeFileHandle(OpenSocket(netlink, rawAndCloseOnExec, sockDiag), ownsHandle: true);
        if (handle.IsInvalid)
        {
            return sockets;
        }

        using var kernel = new FileStream(handle, FileAccess.ReadWrite, bufferSize: 0);
        var buffer = ArrayPool<byte>.Shared.Rent(32 * 1024);
        try
        {
            foreach (var family in (ReadOnlySpan<byte>)[inet, inet6])
            {
                kernel.Write(CreateRequest(family));
                while (AddSockets(buffer.AsSpan(0, kernel.Read(buffer)), family == inet ? 4 : 16, peerPort, sockets))
                {
                }
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A security module may forbid it. Downloads are then judged by their ingests alone.
            sockets.Clear();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        return sockets;
    }

    /// <summary>A <c>nlmsghdr</c> and an <c>inet_diag_req_v2</c> that ask for each established TCP socket's <c>tcp_info</c>.</summary>
    private static byte[] CreateRequest(byte family)
    {
        const ushort requestAndDump = 0x301;
        const byte tcp = 6;
        const uint established = 1 << 1;
        var request = new byte[HeaderSize + 56];
        BinaryPrimitives.WriteInt32LittleEndian(request, request.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(request.AsSpan(4), SockDiagByFamily);
        BinaryPrimitives.WriteUInt16LittleEndian(request.AsSpan(6), requestAndDump);
        (request[HeaderSize], request[HeaderSize + 1], request[HeaderSize + 2]) = (family, tcp, 1 << (InfoAttribute - 1));
        BinaryPrimitives.WriteUInt32LittleEndian(request.AsSpan(HeaderSize + 4), established);
        return request;
    }

    /// <summary>Reads the <c>inet_diag_msg</c> of one datagram. Returns false after the last one, or after an error.</summary>
    private static bool AddSockets(ReadOnlySpan<byte> datagram, int addressSize, int peerPort, Dictionary<ulong, long> sockets)
    {
        while (datagram.Length >= HeaderSize && BinaryPrimitives.ReadUInt16LittleEndian(datagram[4..]) == SockDiagByFamily)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(datagram);
            var message = datagram[HeaderSize..length];
            var info = FindInfo(message[MessageSize..]);
            var localPort = BinaryPrimitives.ReadUInt16BigEndian(message[4..]);
            var remotePort = BinaryPrimitives.ReadUInt16BigEndian(message[6..]);
            if (info.Length >= BytesReceivedOffset + sizeof(long) && localPort != peerPort && remotePort != peerPort
                && !IPAddress.IsLoopback(new IPAddress(message.Slice(24, addressSize)))
                && BinaryPrimitives.ReadInt64LittleEndian(info[BytesReceivedOffset..]) is var received
                && received > BinaryPrimitives.ReadInt64LittleEndian(info[BytesAckedOffset..]))
            {
                sockets[BinaryPrimitives.ReadUInt64LittleEndian(message[44..])] = received;
            }

            datagram = datagram[Math.Min(datagram.Length, (length + 3) & ~3)..];
            if (datagram.IsEmpty)
            {
                return true;
            }
        }

        return false;
    }

    private static ReadOnlySpan<byte> FindInfo(ReadOnlySpan<byte> attributes)
    {
        while (attributes.Length >= 4 && BinaryPrimitives.ReadUInt16LittleEndian(attributes) is >= 4 and var length)
        {
            if (BinaryPrimitives.ReadUInt16LittleEndian(attributes[2..]) == InfoAttribute)
            {
                return attributes[4..length];
            }

            attributes = attributes[Math.Min(attributes.Length, (length + 3) & ~3)..];
        }

        return [];
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int OpenSocket(int domain, int type, int protocol);
}
